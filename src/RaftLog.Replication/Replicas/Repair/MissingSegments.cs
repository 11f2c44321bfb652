using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Reading;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>
/// Handles a log that starts after its partition's log start offset because its oldest segment files were deleted.
/// Recovery cannot distinguish this from a trim. The log counts as corrupt only if another replica has the preceding
/// entry; otherwise refills would repeat forever. Used only on the pump.
/// </summary>
/// <remarks>
/// A follower queries only its leader, because a refill would come from the leader. A leader queries all replicas, and
/// transfers leadership if another replica has older entries.
/// </remarks>
internal sealed class MissingSegments(
    RaftNode node,
    ReplicatedLog log,
    CorruptionRepair corruption,
    RepairScheduler scheduler,
    MessageSender sender,
    ILogger logger
)
{
    /// <summary>The sequence number of this class's requests. <see cref="EntryFetcher"/> starts at 1.</summary>
    internal const long Sequence = 0;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly PartitionLog _log = log.Store;

    // The members that have responded without the preceding entry.
    private HashSet<Member>? _lacking;
    private ITimer? _retry;
    private bool _isReported;

    /// <summary>The argument of the last <see cref="Check"/>.</summary>
    internal Offset LogStartOffset { get; private set; }

    /// <summary>
    /// True if the log's first offset is higher than its trim entries explain, as of the last commit.
    /// </summary>
    internal bool StartsLate => LogStartOffset < _log.FirstOffset;

    /// <summary>True if this leader lacks segments that another replica has, or may have.</summary>
    internal bool MayExistElsewhere =>
        StartsLate && node.IsLeader && AreMissing && Sources.Any(member => _lacking?.Contains(member) != true);

    private IEnumerable<Member> Sources =>
        node.Configuration.AllMembers().Where(member => !member.IsWitness && member.Node != node.SelfId);

    /// <summary>
    /// True if the oldest segments are known to be missing. This requires a commit in the current term. Until then, a
    /// follower restored from a snapshot may not have received the trim.
    /// </summary>
    private bool AreMissing =>
        StartsLate
        && !log.IsStopped
        && log.CommitIndex >= _log.FirstIndex - 1
        && _log.TermAt(log.CommitIndex) == node.Term;

    /// <summary>
    /// Called after each commit and tick. Retries while segments are missing, because a replica that has them may
    /// return or become leader.
    /// </summary>
    /// <param name="logStartOffset">
    /// The log start offset, including uncommitted trims. After a restart, the commit index may lie before a trim that
    /// has already deleted segments.
    /// </param>
    internal void Check(Offset logStartOffset)
    {
        LogStartOffset = logStartOffset;
        if (_retry is not null || corruption.Detected?.Kind == CorruptionKind.MissingStart || !AreMissing)
            return;

        if (node.IsLeader && !_isReported)
        {
            _isReported = true;
            Log.OldestSegmentsMissing(logger, log.Name, _log.FirstOffset, logStartOffset);
        }

        var request = new RepairRequest(
            _log.FirstIndex - 1,
            _log.FirstIndex - 1,
            Anchor: null,
            CleanedEnd: Offset.Zero
        );
        foreach (var member in Sources.Where(member => node.IsLeader || member.Node == node.LeaderId))
            sender.Send(request.ToMessage(node, member, Sequence));
        _retry = scheduler.PostAfter(RetryInterval, Retry);
    }

    /// <summary>Handles a repair response. Its chunk is borrowed for the call.</summary>
    internal void OnResponse(in RaftMessage message)
    {
        if (_retry is null || message.IsTemporaryRejection || !AreMissing)
            return;

        // A source that has trimmed the entry supplies it from a quarantined log. Ignore such an entry,
        // because a refill does not read quarantined logs.
        var source = new Member(message.From, message.FromReplica);
        if (
            message is not { IsTrimmed: false, Chunk: { } chunk }
            || EntryBlock.TryDecode(chunk.Span) is not { } block
            || block.Entries[0].Entry.Index >= _log.FirstIndex
        )
        {
            (_lacking ??= []).Add(source);
            return;
        }

        _lacking?.Remove(source);
        corruption.Found(
            new LogCorruption(
                CorruptionKind.MissingStart,
                _log.Directory,
                0,
                _log.FirstIndex,
                "the oldest segment files are missing"
            )
            {
                Offset = LogStartOffset,
                EndOffset = _log.FirstOffset,
            }
        );
    }

    /// <summary>
    /// Repeats the check for missing segments. The retries end when the replica stops, because this method is then no
    /// longer called.
    /// </summary>
    private void Retry()
    {
        _retry?.Dispose();
        _retry = null;
        Check(LogStartOffset);
    }
}
