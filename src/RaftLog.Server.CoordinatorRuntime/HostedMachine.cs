using RaftLog.Coordination;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>
/// A shard's interface to a coordinator state machine, which turns requests into records and changes its state by
/// replaying those records (ADR 0009). An instance is loaded, activated and unloaded within one leader term. It
/// executes decisions with <see cref="CoordinatorShard.Append"/>, <see cref="CoordinatorShard.Respond"/> and
/// <see cref="CoordinatorShard.WhenCommitted"/>.
/// </summary>
/// <remarks>Not thread-safe. Owned first by the loader, then by the shard's drain loop, which must not block.</remarks>
internal abstract class HostedMachine
{
    /// <summary>The number of groups or transactional ids.</summary>
    internal abstract int Count { get; }

    /// <summary>A summary for log messages, such as "3 groups with 12 committed offsets".</summary>
    internal abstract string Contents { get; }

    /// <summary>
    /// When to call <see cref="FireNextTimer"/>, in ms of uptime; null for never. May be too early, never too late.
    /// </summary>
    internal abstract long? NextTimerMs { get; }

    /// <summary>True while a change of the coordinator would restart work in progress.</summary>
    internal virtual bool IsRebalancing => false;

    /// <summary>Replays a record of the partition. False when this release does not know its kind or version.</summary>
    /// <exception cref="MalformedMessageException">The record is malformed; the loader skips it.</exception>
    internal abstract bool TryLoad(in LoadedRecord record);

    /// <summary>Replays the end of a transaction.</summary>
    internal virtual void LoadMarker(in TransactionMarker marker)
    {
        // Only state machines that write transactional records have markers.
    }

    /// <summary>
    /// Updates settings and topics from the metadata. Called before activation, and before a call or sweep if the
    /// metadata has changed. It may append records, except in the call before activation.
    /// </summary>
    internal abstract void ApplyMetadata(MetadataImage image);

    /// <summary>Activates the state machine after loading. It may append records from this point.</summary>
    internal abstract void BeginLeading(in DecisionTime now);

    /// <summary>Fires the next due timer.</summary>
    internal abstract void FireNextTimer(in DecisionTime now);

    /// <summary>
    /// Unloads the state machine: fails its pending calls with <paramref name="error"/>, and stops its background work.
    /// </summary>
    internal abstract void Unload(ErrorCode error);
}
