using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas.Recovery;

/// <summary>A group's membership, as far as a recovered log and a report show it.</summary>
internal sealed class RecoveredMembers
{
    private readonly RecoveredLog _log;
    private readonly Member _self;
    private readonly RaftConfiguration? _logged;
    private readonly RaftConfiguration? _reported;
    private readonly RaftConfiguration _initial;

    /// <param name="initial">The members that the group was created with.</param>
    /// <param name="report">The membership from another source; null if there is none.</param>
    /// <exception cref="InvalidDataException">A configuration has an unknown format.</exception>
    internal RecoveredMembers(RecoveredLog log, RaftConfiguration initial, ReportedMembers? report, Member self)
    {
        (_log, _self, _initial, _reported) = (log, self, initial, report?.NotBefore(log));
        List<(LogIndex Index, RaftConfiguration Configuration)> changes = [.. log.Configurations.Select(Parse)];
        _logged = changes is [.., var last] ? last.Configuration : null;

        // The table uses a log whose corruption hides a change only if the report replaces that change.
        if (
            log is { MayHideConfiguration: true, Log.Corruption: null }
            && report is { Index: { } index }
            && index <= log.Log.LastIndex
            && changes.TrueForAll(change => change.Index < index)
        )
            changes.Add((index, report.Configuration));
        var first = log.Log.FirstIndex;
        AtLogStart = changes.FindLast(change => change.Index < first).Configuration ?? initial;

        // A closed log exposes no entries.
        Later = log.Log.Corruption is null ? changes.FindAll(change => change.Index >= first) : [];
    }

    /// <summary>See <see cref="RestoredState.Configuration"/>.</summary>
    internal RaftConfiguration AtLogStart { get; }

    /// <summary>See <see cref="RestoredState.LaterConfigurations"/>.</summary>
    internal List<(LogIndex Index, RaftConfiguration Configuration)> Later { get; }

    internal bool HasOtherVoters => Current.HasOthersThan(_self.Node);

    internal bool LacksReportedVoter => _reported?.Voters.All(Current.IsVoter) == false;

    internal LatestMembership Latest =>
        _log.UnreadableConfiguration is not null ? LatestMembership.Unreadable
        : _log.MayHideConfiguration ? LatestMembership.Corrupt
        : LatestMembership.Readable;

    /// <summary>Either source may be stale, so another copy counts if one of them lists it.</summary>
    internal KnownPeers Peers =>
        CanOthersRefill ? KnownPeers.Sufficient
        : HasOtherCopies(_logged ?? _initial) || HasOtherCopies(Newest) ? KnownPeers.Copies
        : Newest.HasOthersThan(_self.Node) || Newest.Learners.Count > 0 ? KnownPeers.WithoutCopies
        : KnownPeers.None;

    /// <summary>A report is known only if the log has no later configuration.</summary>
    private RaftConfiguration Newest => _reported ?? _logged ?? _initial;

    private RaftConfiguration Current => Later is [.., var last] ? last.Configuration : AtLogStart;

    /// <summary>A log without segments has nothing to lose, so any other copy suffices.</summary>
    private bool CanOthersRefill
    {
        get
        {
            var members = _log.MayHideConfiguration ? Newest : _logged ?? Newest;
            return _log.HasSegments ? RedundancyCheck.OthersFormMajority(members, _self) : HasOtherCopies(members);
        }
    }

    private bool HasOtherCopies(RaftConfiguration members) => RedundancyCheck.HasOtherCopies(members, _self);

    private static (LogIndex, RaftConfiguration) Parse(ConfigurationEntry entry) =>
        RaftConfiguration.TryRead(entry.Bytes.Span, out var configuration) && configuration is not null
            ? (entry.Index, configuration)
            : throw new InvalidDataException(
                $"The configuration at index {entry.Index} cannot be read by this version of RaftLog."
            );
}
