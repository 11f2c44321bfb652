using RaftLog.Coordination;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Server.Coordinators;

/// <summary>
/// A decide-and-replay machine (ADR 0009) as its shard sees it. It lasts for one leadership: it is loaded, begins to lead, and ends. It carries out
/// its decisions with <see cref="CoordinatorShard.Append"/>, <see cref="CoordinatorShard.Answer"/> and <see cref="CoordinatorShard.WhenCommitted"/>.
/// </summary>
/// <remarks>Not thread-safe. It belongs to the loader first and to the shard's drain after that, where nothing may block.</remarks>
internal abstract class HostedMachine
{
    /// <summary>How many groups or transactional ids it has.</summary>
    internal abstract int Count { get; }

    /// <summary>What it holds, for the log: "3 groups with 12 committed offsets".</summary>
    internal abstract string Contents { get; }

    /// <summary>When to call <see cref="FireNextTimer"/>, in ms of uptime; null for never. May be too early, never too late.</summary>
    internal abstract long? NextTimerMs { get; }

    /// <summary>True while a change of the coordinator would restart work in progress.</summary>
    internal virtual bool IsRebalancing => false;

    /// <summary>Replays a record of the partition. False when this release does not know its kind or version.</summary>
    /// <exception cref="MalformedMessageException">The record cannot be read; the load goes on without it.</exception>
    internal abstract bool TryLoad(in LoadedRecord record);

    /// <summary>Replays the end of a transaction.</summary>
    internal virtual void LoadMarker(in TransactionMarker marker)
    {
        // Only a machine that writes in transactions has any.
    }

    /// <summary>Takes settings and topics from the metadata: before it begins to lead, and before a call or a sweep when they have changed.</summary>
    internal abstract void Follow(MetadataImage image);

    /// <summary>Everything is loaded. From here on it may append.</summary>
    internal abstract void BeginLeading(in Moment now);

    /// <summary>Does what the next timer that is due asks for.</summary>
    internal abstract void FireNextTimer(in Moment now);

    /// <summary>It leads no more: it fails the calls that it still holds with <paramref name="error"/>, and stops what it has begun.</summary>
    internal abstract void End(ErrorCode error);
}
