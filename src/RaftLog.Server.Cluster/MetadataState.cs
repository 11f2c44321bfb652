using System.Buffers;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Replication.Replicas;

namespace RaftLog.Server.Cluster;

/// <summary>
/// The controller's replicated state machine. <see cref="MetadataMachine.Image"/> includes uncommitted entries. The
/// rest of the broker reads <see cref="Committed"/>, the image at the last committed entry.
/// </summary>
internal sealed class MetadataState(MetadataMachine machine) : RecordlessState
{
    /// <summary>The folder of the metadata log in a data directory.</summary>
    internal const string LogDirectory = "__cluster_metadata-0";

    private readonly Queue<(LogIndex Index, MetadataImage Image)> _uncommitted = new();
    private readonly Lock _waitersLock = new();
    private readonly PriorityQueue<TaskCompletionSource, long> _waiters = new();
    private MetadataImage _committed = MetadataImage.Empty;
    private MetadataImage _latest = MetadataImage.Empty;
    private long _committedIndex;
    private LogIndex _restoredIndex;

    /// <summary>
    /// Raised on the pump with the committed image and index whenever the index advances. Handlers must not block.
    /// </summary>
    internal event Action<MetadataImage, LogIndex>? Advanced;

    /// <summary>The metadata state machine. Use it only for decisions on the metadata group's pump.</summary>
    internal MetadataMachine Machine => machine;

    /// <summary>The committed image. Thread-safe.</summary>
    internal MetadataImage Committed => Volatile.Read(ref _committed);

    /// <summary>
    /// The brokers registered in the local log, committed or not. Thread-safe. After a restart nothing is committed
    /// until the voters elect a controller, and they need these addresses to do so.
    /// </summary>
    internal IEnumerable<BrokerImage> LoggedBrokers => Volatile.Read(ref _latest).Brokers.Values;

    /// <summary>The format level in the local log, committed or not. Thread-safe.</summary>
    internal int LoggedFormatLevel => Volatile.Read(ref _latest).FormatLevel;

    /// <summary>
    /// The last index known to be committed (inclusive), which <see cref="Committed"/> covers. Thread-safe.
    /// </summary>
    internal LogIndex CommittedIndex => new(Volatile.Read(ref _committedIndex));

    /// <summary>Completes when <see cref="Committed"/> covers <paramref name="index"/>. Thread-safe.</summary>
    internal Task ReachedAsync(LogIndex index)
    {
        lock (_waitersLock)
        {
            if (CommittedIndex >= index)
                return Task.CompletedTask;
            var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiters.Enqueue(waiter, index.Value);
            return waiter.Task;
        }
    }

    public override void Replay(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        if (entry.Kind is EntryKind.NoOp or EntryKind.Configuration or EntryKind.Gap)
            return;
        if (entry.Kind != EntryKind.Command)
            throw new InvalidDataException($"Metadata log entry {entry.Index} has the unexpected kind {entry.Kind}.");
        machine.Replay(MetadataRecordCodec.Read(payload.ToArray()));
        AddUncommitted(entry.LastIndex);
    }

    protected override void OnCommitted(LogIndex index)
    {
        MetadataImage? newest = null;
        while (_uncommitted.TryPeek(out var pending) && pending.Index <= index)
        {
            newest = pending.Image;
            _uncommitted.Dequeue();
        }

        // A refilling replica commits old entries again. The published metadata must not move backwards.
        if (index < CommittedIndex)
            return;

        // A snapshot has no intermediate images, so publish nothing until its last index is committed.
        if (index < _restoredIndex)
            return;

        // Publish the image first: a reader that sees the index expects the image to cover it.
        if (newest is not null)
            Volatile.Write(ref _committed, newest);
        Volatile.Write(ref _committedIndex, index.Value);
        Advanced?.Invoke(Committed, index);
        lock (_waitersLock)
        {
            while (_waiters.TryPeek(out var waiter, out var wanted) && wanted <= index.Value)
            {
                _waiters.Dequeue();
                waiter.TrySetResult();
            }
        }
    }

    public override void WriteSnapshot(IBufferWriter<byte> output) => machine.TakeSnapshot(output);

    public override void Restore(LogIndex lastIndex, ReadOnlySpan<byte> snapshot)
    {
        _uncommitted.Clear();
        _restoredIndex = lastIndex;
        if (snapshot.IsEmpty)
        {
            machine.ResetTo(MetadataImage.Empty);
            return;
        }

        machine.Restore(snapshot.ToArray());
        AddUncommitted(lastIndex);
    }

    private void AddUncommitted(LogIndex index)
    {
        _uncommitted.Enqueue((index, machine.Image));
        Volatile.Write(ref _latest, machine.Image);
    }
}
