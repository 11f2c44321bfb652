using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Records;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// The two writes that make a closed replica the only voter of its group (ADR 0013, ADR 0030): first the log, then the
/// state journal.
/// </summary>
/// <param name="Node">This broker.</param>
/// <param name="Before">The replica's record in the state journal.</param>
/// <param name="Term">The term in which the replica continues.</param>
internal readonly record struct SoleVoter(NodeId Node, JournaledReplica Before, Term Term)
{
    /// <summary>
    /// The record to save after <see cref="WriteLog"/>. The replica is no longer suspect or refilling: its log now
    /// defines the history.
    /// </summary>
    internal JournaledReplica Journaled =>
        new(Term, Node, Before.ReplicaUuid, (Before.Flags & ReplicaFlags.MemoryDurability) | ReplicaFlags.HasLog);

    /// <summary>
    /// Appends the single-voter configuration, unless an interrupted attempt has already appended it. Then appends
    /// <paramref name="command"/>, if it is not empty, and <paramref name="markers"/>, and closes the log.
    /// </summary>
    /// <exception cref="StorageFailedException">The entries are not durable.</exception>
    internal void WriteLog(
        PartitionLog log,
        PayloadPool payloads,
        DateTimeOffset now,
        ReadOnlySpan<byte> command = default,
        IEnumerable<TransactionMarker>? markers = null
    )
    {
        if (log.LastTerm < Term)
            Append(
                log,
                EntryKind.Configuration,
                payloads.Copy(RaftConfiguration.Create([new Member(Node, Before.ReplicaUuid)]).ToBytes()),
                now
            );
        if (!command.IsEmpty)
            Append(log, EntryKind.Command, payloads.Copy(command), now);
        foreach (var marker in markers ?? [])
            Append(log, EntryKind.Data, payloads.Copy(ControlBatch.Build(marker, log.EndOffset, Term)), now);

        log.Close();
        if (!log.IsClosedDurably)
            throw new StorageFailedException(log.Directory, "the configuration could not be made durable");
    }

    private void Append(PartitionLog log, EntryKind kind, Payload payload, DateTimeOffset now)
    {
        log.Append([
            new LogEntry
            {
                Kind = kind,
                Index = log.LastIndex + 1,
                Term = Term,
                BaseOffset = log.EndOffset,
                RecordSpan = kind == EntryKind.Data ? 1 : 0,
                AppendTimeMs = now.ToUnixTimeMilliseconds(),
                Payload = payload,
            },
        ]);
        payload.Release();
    }
}
