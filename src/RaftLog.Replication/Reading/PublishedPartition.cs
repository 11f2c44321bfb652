using System.Runtime.CompilerServices;
using RaftLog.Primitives;
using RaftLog.Replication.Settings;

namespace RaftLog.Replication.Reading;

/// <summary>A partition's identity, and the values that its replica publishes to all threads.</summary>
public sealed class PublishedPartition
{
    private PartitionSettings _settings;
    private long _compactionHorizon;
    private int _reassignmentReplicaCount;
    private long _reportedConfigurationIndex = long.MaxValue;

    // A sequence lock: the one writer makes the version odd, writes the status, and makes the version even again.
    private PartitionStatus _status;
    private int _version;

    internal PublishedPartition(RaftGroupId id, TopicPartition name, PartitionSettings settings) =>
        (Id, Name, _settings) = (id, name, settings);

    /// <summary>The group's identity: topic id and partition.</summary>
    public RaftGroupId Id { get; }

    /// <summary>The partition's name.</summary>
    public TopicPartition Name { get; }

    /// <summary>The topic settings that apply to partitions.</summary>
    public PartitionSettings Settings
    {
        get => Volatile.Read(ref _settings);
        internal set => Volatile.Write(ref _settings, value);
    }

    /// <summary>
    /// During a reassignment, the smaller of the old and new replication factors; otherwise 0. The group has fewer
    /// voting replicas than this while it replaces a lost replica.
    /// </summary>
    public int ReassignmentReplicaCount
    {
        get => Volatile.Read(ref _reassignmentReplicaCount);
        set => Volatile.Write(ref _reassignmentReplicaCount, value);
    }

    /// <summary>
    /// The index of the configuration that this broker's metadata lists; the maximum without metadata.
    /// </summary>
    public LogIndex ReportedConfigurationIndex
    {
        get => new(Volatile.Read(ref _reportedConfigurationIndex));
        set => Volatile.Write(ref _reportedConfigurationIndex, value.Value);
    }

    /// <summary>
    /// The offset below which tombstones and markers may be removed at any time. Compaction has already removed the
    /// records that they deleted or aborted.
    /// </summary>
    public Offset CompactionHorizon
    {
        get => new(Volatile.Read(ref _compactionHorizon));
        internal set => Volatile.Write(ref _compactionHorizon, value.Value);
    }

    /// <summary>
    /// While this number stays the same, a <see cref="Status"/> that was read after it is still current.
    /// </summary>
    public int StatusVersion => Volatile.Read(ref _version);

    /// <summary>A consistent snapshot of the partition's current status.</summary>
    public PartitionStatus Status
    {
        get
        {
            var spin = default(SpinWait);
            while (true)
            {
                var before = StatusVersion;
                if ((before & 1) == 0)
                {
                    var copy = _status;
                    Volatile.ReadBarrier();
                    if (StatusVersion == before)
                        return copy;
                }

                spin.SpinOnce(sleep1Threshold: -1);
            }
        }
    }

    /// <summary>
    /// Returns the effective <c>min.insync.replicas</c>, which is capped at the replication factor. Otherwise a default
    /// of two would reject every acks=all produce to a single-replica topic.
    /// </summary>
    /// <param name="votingReplicas">The number of non-witness voters in the committed configuration.</param>
    internal int InSyncReplicasMin(int votingReplicas) =>
        Math.Min(Settings.MinInSyncReplicas, Math.Max(votingReplicas, ReassignmentReplicaCount));

    /// <summary>Publishes a new status; one writer at a time.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Publish(in PartitionStatus status)
    {
        Volatile.Write(ref _version, _version + 1);
        Volatile.WriteBarrier();
        _status = status;
        Volatile.Write(ref _version, _version + 1);
    }
}
