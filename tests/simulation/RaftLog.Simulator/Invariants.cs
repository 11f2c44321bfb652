using RaftLog.Raft;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Simulator.Claims;
using RaftLog.Simulator.Compaction;
using RaftLog.Simulator.Transactions;
using RaftLog.Storage.Log;

namespace RaftLog.Simulator;

/// <summary>Checks all invariants after each event, on the node that ran the event.</summary>
/// <param name="world">The event scheduler.</param>
/// <param name="swarm">The seed's settings.</param>
/// <param name="nodes">All machines, in node id order.</param>
internal sealed class Invariants(World world, Swarm swarm, IReadOnlyList<Node> nodes)
{
    /// <summary>
    /// Twice the maximum time for a leader to detect quorum loss, including clock drift and the tick interval.
    /// </summary>
    private static readonly long QuorumWindow = World.Ms(2500);

    private readonly Dictionary<(int Node, int Group), Seen> _seen = [];
    private readonly HashSet<int> _behindWitness = [];
    private readonly HashSet<int> _lostEntries = [];

    /// <summary>The highest offset that a trim notice has announced to each replica.</summary>
    private readonly Dictionary<(int Node, int Group), Offset> _announcedTrims = [];

    /// <summary>
    /// Entries committed with the acknowledgement of a replica that a fault has struck since, before any other replica
    /// had fsynced them.
    /// </summary>
    private readonly HashSet<(int Group, LogIndex Index)> _committedWithoutCopy = [];
    private readonly HashSet<(int Node, int Group)> _full = [];

    internal OneGrantPerTerm Grants { get; } = new();

    internal Dictionary<RaftGroupId, CommittedPrefixesAgree> Committed { get; } = [];

    internal OneLeaderPerTerm Leaders { get; } = new();

    /// <summary>
    /// Called when a group reports possible data loss, with the end offset and index that its leader kept.
    /// </summary>
    internal Action<int, Offset, LogIndex>? LossReported { get; set; }

    /// <summary>Called when a replica that lost its log has caught up with its leader.</summary>
    internal Action<Node, int>? ReplicaRefilled { get; set; }

    /// <summary>Called when an injected fault has made a replica fail.</summary>
    internal Action<Node>? ReplicaFailed { get; set; }

    /// <summary>Null in a run without transactions.</summary>
    internal TransactionWorkload? Transactions { get; set; }

    /// <summary>Null in a run without compaction.</summary>
    internal CompactionWatch? Compaction { get; set; }

    private HighWatermarkNeverRetreats HighWatermarks { get; } = new();

    internal void Check(Node node)
    {
        node.FollowDurable();
        if (node.IsUp && !node.IsDying)
            node.FollowReopened();
        for (var i = 0; i < node.Partitions.Length; i++)
            Check(node, node.Partitions[i], i);
        for (var i = 0; node.IsWitness && i < node.Replicas.Length; i++)
            CheckWitness(node, node.Replicas[i], i);
    }

    /// <summary>
    /// A replica lacks records if it has applied a trim that was lost: with committed entries, or after its leader had
    /// only announced it (ADR 0042). It hands over to one that has the records, and is refilled.
    /// </summary>
    internal bool MayHaveLostTrim(Node node, int group) =>
        node.Replicas[group].MissingSegments.StartsLate
        && (
            _lostEntries.Contains(group)
            || node.Replicas[group].Store.FirstOffset <= _announcedTrims.GetValueOrDefault((node.Id, group))
        );

    /// <summary>Checks min.insync.replicas, which may require more replicas than the majority that commits.</summary>
    internal void AcknowledgedOnEnough(int group, LogIndex index, Offset offset)
    {
        if (swarm.MinInSync <= 1 || swarm.MemoryGroups[group])
            return;

        // No replica has to hold a retried batch that was trimmed since: a replica behind the trim restarts from a
        // snapshot.
        var copies = nodes.Where(static node => !node.IsWitness).ToList();
        if (copies.Exists(node => node.IsUp && node.Partitions[group].Status.LogStartOffset > offset))
            return;
        var holding = copies.Count(node =>
            node.HasHeld(group, index, isLost: node.IsCorruptionExpected[group] || node.WasWiped)
        );
        var asked = Math.Min(
            swarm.MinInSync,
            copies
                .Where(node => node.IsUp)
                .Min(node => node.Partitions[group].Replica.Node.CommittedConfiguration.SmallestVoterSet)
        );
        if (holding < asked)
            throw new ViolationException(
                "AcknowledgedOnEnough",
                $"{index} of group {group} is acknowledged with {holding} of {asked} replicas"
            );
    }

    /// <summary>
    /// Checks that a witness has the terms of committed entries, stores no records, and never campaigns (ADR 0012).
    /// </summary>
    private void CheckWitness(Node node, RaftReplica group, int at)
    {
        if (
            group.Log.Health != ReplicaHealth.Healthy
            && !node.IsDying
            && !IsOvertaken(group, at)
            && !MayBe(node, at, group.Log.Health)
        )
            throw new ViolationException(
                "NoReplicaFails",
                $"witness {node.Id} {group.Id} is {group.Log.Health}: {node.Errors.Last}"
            );
        if (group.Log.Health >= ReplicaHealth.Failed)
            return;
        group.Node.Validate();
        if (group.Node.Role != RaftRole.Follower)
            throw new ViolationException("WitnessesFollow", $"witness {node.Id} {group.Id} is {group.Node.Role}");
        if (group.Store.EndOffset != group.Store.FirstOffset)
            throw new ViolationException(
                "WitnessesHaveNoRecords",
                $"witness {node.Id} {group.Id} has the offsets {group.Store.FirstOffset} to {group.Store.EndOffset}"
            );
        ref var seen = ref System.Runtime.InteropServices.CollectionsMarshal.GetValueRefOrAddDefault(
            _seen,
            (node.Id, at),
            out _
        );
        if (seen.Group != group)
            seen = new Seen { Group = group, Commit = group.Store.FirstIndex - 1 };
        FollowRefill(node, group.Node, at, ref seen);
        if (group.Log.CommitIndex <= seen.Commit)
            return;
        Committed[group.Id].CommitsTerms(node, group, seen.Commit);
        seen.Commit = group.Log.CommitIndex;
    }

    /// <summary>
    /// In memory mode, a power cut can make all replicas lose entries that the witness still has. The witness starts
    /// over once they elect a leader.
    /// </summary>
    private bool IsOvertaken(RaftReplica group, int at)
    {
        if (!MayLoseEntries(at) || group.Store.Corruption is not { Kind: CorruptionKind.Diverged })
            return false;
        world.Statistics.Sometimes("witness overtaken");
        return true;
    }

    private void Check(Node node, Partition partition, int at)
    {
        var group = partition.Replica;
        if (group.TrimNotices.LogStartOffset > _announcedTrims.GetValueOrDefault((node.Id, at)))
            _announcedTrims[(node.Id, at)] = group.TrimNotices.LogStartOffset;
        Compaction?.FollowOrigin(node, at, swarm.MemoryGroups[at]);
        if (
            group.Corruption.Detected is { Kind: CorruptionKind.MissingStart }
            && !node.IsCorruptionExpected[at]
            && MayHaveLostTrim(node, at)
        )
            node.ExpectRefill(at);
        if (
            group.Corruption.Detected is { MayBeCachedIntact: true } scrubbed
            && !node.IsCorruptionExpected[at]
            && !node.ReadErrors.MayHaveLasted
        )
            throw new ViolationException("ScrubFindsOnlyCorruption", $"node {node.Id} {group.Id}: {scrubbed}");
        if (group.Log.Health != ReplicaHealth.Healthy && !node.IsDying && !MayBe(node, at, group.Log.Health))
            throw new ViolationException(
                "NoReplicaFails",
                $"node {node.Id} {group.Id} is {group.Log.Health}: {node.Errors.Last}"
            );
        if (group.Log.Health > ReplicaHealth.Failed)
            return;
        if (group.Log.Health == ReplicaHealth.Healthy && _full.Remove((node.Id, at)))
            world.Statistics.Sometimes("room again");
        else if (group.Log.Health == ReplicaHealth.DiskFull)
            _full.Add((node.Id, at));
        var core = group.Node;
        if (group.Log.Health != ReplicaHealth.Failed)
            core.Validate();
        ref var seen = ref System.Runtime.InteropServices.CollectionsMarshal.GetValueRefOrAddDefault(
            _seen,
            (node.Id, at),
            out _
        );
        if (seen.Group != group)
            seen = new Seen
            {
                Group = group,
                Commit = group.Store.FirstIndex - 1,
                LastIndex = group.Store.LastIndex,
            };
        var isReconfigured = !ReferenceEquals(seen.Configuration, core.Configuration);
        var before = seen.Configuration ?? core.Configuration;
        if (isReconfigured)
            (seen.Configuration, seen.ConfiguredAt) = (core.Configuration, world.Now);
        CheckRole(node, group, at, ref seen);
        if (group.Log.CommitIndex < seen.Commit)
            throw new ViolationException(
                "CommitNeverRegresses",
                $"node {node.Id} {group.Id}: {group.Log.CommitIndex} after {seen.Commit}"
            );
        var committed = Committed[group.Id];
        if (group.Log.CommitIndex > seen.Commit)
        {
            committed.Commits(node, group, seen.Commit);
            if (core.IsLeader && swarm.HasWitness)
                NoteCommitsWithoutCopy(at, seen.Commit, group.Log.CommitIndex);
            seen.Commit = group.Log.CommitIndex;
            if (core.IsLeader && !swarm.MemoryGroups[at])
                CheckDurable(group, before, at);
        }

        if (group.Store.Generation != seen.Generation)
        {
            world.Statistics.Sometimes(
                group.Store.LastIndex == group.Store.FirstIndex - 1 ? "snapshot installed" : "log truncated"
            );
            if (group.Store.LastIndex < seen.LastIndex - 1)
                world.Statistics.Sometimes("two entries truncated at once");
            seen.Generation = group.Store.Generation;
        }

        seen.LastIndex = group.Store.LastIndex;
        if (isReconfigured && core.ConfigurationIndex <= group.Log.CommitIndex)
            CheckConfiguration(node, group, committed);
        HighWatermarks.Seen(node, group, seen.HighWatermark, committed.EndOffset);
        seen.HighWatermark = group.Log.HighWatermark;
        Transactions?.Check(node, at);
        Compaction?.Check(node, at, committed);
        var start = partition.Status.LogStartOffset;
        if (group.Log.CanServe)
            committed.EvictionOrdered(partition.Tiering.Catalog.LocalStart);

        // A follower that starts from a snapshot learns of the evicted records only from the catalogs that follow.
        if (start == seen.Start || (!group.Log.CanServe && start <= committed.EvictedEnd))
            return;
        world.Statistics.Sometimes("log trimmed");
        seen.Start = start;
        committed.StartsAt(node, group, start);
    }

    private bool MayBe(Node node, int group, ReplicaHealth health)
    {
        switch (health)
        {
            case ReplicaHealth.DiskFull:
                world.Statistics.Sometimes("disk full");
                return world.Now < node.FullDiskUntil;
            case ReplicaHealth.Closed:
                return node.DeletedGroup == group;
            case ReplicaHealth.Failed when node.MayHaveFailed || node.IsCorruptionExpected[group]:
                world.Statistics.Sometimes("replica failed by a sync");
                ReplicaFailed?.Invoke(node);
                return true;
            case ReplicaHealth.Damaged when node.IsCorruptionExpected[group]:
                world.Statistics.Sometimes("replica damaged");
                return true;
            case ReplicaHealth.Failed or ReplicaHealth.Damaged when node.ReadErrors.HaveOccurred:
                world.Statistics.Sometimes("replica offline after read errors");
                return true;
            default:
                return false;
        }
    }

    private void CheckRole(Node node, RaftReplica group, int at, ref Seen seen)
    {
        var core = group.Node;
        if (core.IsSuspect != seen.IsSuspect)
        {
            world.Statistics.Sometimes(core.IsSuspect ? "suspect replica" : "suspicion lifted");
            seen.IsSuspect = core.IsSuspect;
        }

        FollowRefill(node, core, at, ref seen);
        if (!core.IsLeader)
        {
            if (seen.LedTerm != default && seen.LedTerm != Term.None)
                world.Statistics.Sometimes("leader stepped down");
            seen.LedTerm = Term.None;
            return;
        }

        if (seen.LedTerm != core.Term)
        {
            Leaders.Elected(group.Id, core.Term, node);
            Grants.Elected(group.Id, node, core);
            if (core.ElectedBySuspects)
                ReportLoss(node, group, at);
            Committed[group.Id].Elected(node, group);
            (seen.LedTerm, seen.LedSince) = (core.Term, world.Now);
            world.Statistics.Sometimes("leader elected");
            world.Note("leads", node.Id, at, core.Term.Value, group.Store.LastIndex.Value);
        }

        if (core.IsQuiesced)
            seen.LedSince = world.Now;
        if (core.IsQuiesced != seen.IsQuiesced)
            world.Statistics.Sometimes(core.IsQuiesced ? "leader fell asleep" : "leader woke");
        seen.IsQuiesced = core.IsQuiesced;
        CheckQuorum(node, core, at, seen);
    }

    private void FollowRefill(Node node, RaftNode core, int at, ref Seen seen)
    {
        var isInDoubt = core.IsRefilling || core.IsSuspect;
        if (seen.IsInDoubt && !isInDoubt && node.IsRefillExpected[at])
        {
            world.Statistics.Sometimes(seen.IsRefilling ? "lost log refilled" : "log that went back filled up");
            ReplicaRefilled?.Invoke(node, at);
        }

        (seen.IsInDoubt, seen.IsRefilling) = (isInDoubt, core.IsRefilling);
    }

    /// <summary>
    /// Records an unclean election: entries that the surviving replica lacks are abandoned (ADR 0013).
    /// </summary>
    internal void GoesOnFrom(RaftReplica survivor, int at)
    {
        if (Committed[survivor.Id].GoesOnFrom(survivor) > 0)
            world.Statistics.Sometimes("acknowledged entries given up");
        HighWatermarks.Forget(survivor.Id);
        LossReported?.Invoke(at, survivor.Store.EndOffset, Committed[survivor.Id].LastIndex);
    }

    private bool MayLoseEntries(int group) =>
        swarm.MemoryGroups[group] || swarm.IsOutage || _behindWitness.Contains(group);

    /// <summary>
    /// An entry may reach the witness after a fault has taken its only copy. The next leader then reports a loss.
    /// </summary>
    private bool IsBehindWitness(RaftReplica leader, int at)
    {
        var beforeNoOp = LogIndex.Max(leader.Store.LastIndex - 1, leader.Store.FirstIndex - 1);
        var electedWith = (leader.Store.TermAt(beforeNoOp).Value, beforeNoOp.Value);
        var (held, committed) = (Committed[leader.Id].HeldBy(leader), Committed[leader.Id].LastIndex);
        return nodes.Any(node => node.IsCorruptionExpected[at])
            && (held == committed || _committedWithoutCopy.Contains((at, held + 1)))
            && nodes.Any(node =>
                node is { IsUp: true, IsWitness: true }
                && GroupsWithTheirDataElect.EndOf(node.Replicas[at]).CompareTo(electedWith) > 0
            );
    }

    private void NoteCommitsWithoutCopy(int at, LogIndex after, LogIndex last)
    {
        bool HasCopy(LogIndex index) =>
            nodes.Any(node =>
                !node.IsWitness && !node.IsCorruptionExpected[at] && node.HasHeld(at, index, isLost: false)
            );
        for (var index = last; index > after && !HasCopy(index); index -= 1)
            _committedWithoutCopy.Add((at, index));
    }

    private void ReportLoss(Node node, RaftReplica group, int at)
    {
        world.Statistics.Sometimes("leader elected by suspects");
        if (!MayLoseEntries(at) && IsBehindWitness(group, at))
            _behindWitness.Add(at);

        // A new voter that missed a compaction refills without any disk fault. If it is the only incoming voter, the
        // election reports a possible loss. None is allowed, so the caller still checks the leader's whole log.
        if (
            !MayLoseEntries(at)
            && swarm.Compaction is not null
            && group.Node is { IsSuspect: false, Configuration: { IsJoint: true, Voters.Count: 1 } }
        )
            return;

        // The same holds after a torn write that recovery cannot tell from corruption, and after a refill for read
        // errors. The broker chooses when to refill, so that may coincide with a fault that costs another replica.
        if (!MayLoseEntries(at) && nodes.Any(each => each.WasSuspectAfterTornWrite || each.ReadErrors.HaveRefilled(at)))
            return;
        if (!MayLoseEntries(at))
            throw new ViolationException("NoSuspectsWithoutMemoryMode", $"node {node.Id} {group.Id}");
        var committed = Committed[group.Id];
        foreach (
            var voter in nodes.Where(each =>
                each is { IsUp: true, IsWitness: false } && group.Node.Configuration.IsVoter(each.Member)
            )
        )
        {
            if (
                voter.Replicas[at] is { Log.Health: ReplicaHealth.Healthy } other
                && other.Node.Term == group.Node.Term
                && committed.HeldBy(other) > committed.HeldBy(group)
            )
                throw new ViolationException(
                    "BestRemainingLogLeads",
                    $"node {node.Id} leads {group.Id} without committed entries that node {voter.Id} has"
                );
        }

        if (committed.MayHaveLost(group) > 0)
        {
            world.Statistics.Sometimes("unacknowledged loss reported");
            _lostEntries.Add(at);
        }

        HighWatermarks.Forget(group.Id);
        LossReported?.Invoke(at, group.Store.EndOffset, Committed[group.Id].LastIndex);
    }

    /// <summary>Checks that a leader steps down after losing contact with its quorum for too long (trap 16).</summary>
    private void CheckQuorum(Node node, RaftNode core, int at, in Seen seen)
    {
        var since = world.Now - QuorumWindow;
        if (
            seen.LedSince > since
            || seen.ConfiguredAt > since
            || node.TicksResumeAt > since
            || core.IsQuiesced
            || node.Partitions[at].Replica.Log.Health == ReplicaHealth.Failed
        )
            return;
        if (
            IsHeard(node, core.Configuration.Voters, at, since)
            && IsHeard(node, core.Configuration.OutgoingVoters, at, since)
        )
            return;
        throw new ViolationException(
            "LeadersHaveQuorum",
            $"node {node.Id} leads group {at} in term {core.Term} without its quorum of {core.Configuration}, heard at {string.Join(", ", nodes.Select(peer => node.HeardAt(at, peer.Member.Node) / World.Ms(1)))} ms"
        );
    }

    private static bool IsHeard(Node node, IReadOnlyList<Member> voters, int at, long since)
    {
        if (voters.Count == 0)
            return true;
        var heard = 0;
        for (var i = 0; i < voters.Count; i++)
        {
            if (voters[i].Node.Value == node.Id || node.HeardAt(at, voters[i].Node) > since)
                heard++;
        }

        return heard >= (voters.Count / 2) + 1;
    }

    /// <summary>
    /// Checks that committed entries are durable on a majority of the current configuration (trap 4).
    /// </summary>
    private void CheckDurable(RaftReplica group, RaftConfiguration before, int at)
    {
        // The event may have changed the configuration, before the commit or as a result of it.
        if (
            IsDurable(before, at, group.Log.CommitIndex)
            || IsDurable(group.Node.Configuration, at, group.Log.CommitIndex)
        )
        {
            if (
                swarm.HasWitness
                && nodes.Count(node => !node.IsWitness && node.DurableIndex(at) >= group.Log.CommitIndex)
                    <= before.Voters.Count / 2
            )
                world.Statistics.Sometimes("committed by a witness's word");
            return;
        }

        throw new ViolationException(
            "CommittedIsDurable",
            $"{group.Id} commits {group.Log.CommitIndex} in term {group.Node.Term} before a majority of {before} has it on disk"
        );
    }

    private bool IsDurable(RaftConfiguration configuration, int at, LogIndex index) =>
        IsDurable(configuration.Voters, at, index) && IsDurable(configuration.OutgoingVoters, at, index);

    private bool IsDurable(IReadOnlyList<Member> voters, int at, LogIndex index)
    {
        if (voters.Count == 0)
            return true;
        var holding = 0;
        foreach (var voter in voters)
        {
            var node = nodes[voter.Node.Value - 1];
            if (node.HasHeld(at, index, isLost: node.Member != voter || node.IsCorruptionExpected[at]))
                holding++;
        }

        return holding >= (voters.Count / 2) + 1;
    }

    private static void CheckConfiguration(Node node, RaftReplica group, CommittedPrefixesAgree committed)
    {
        if (
            committed.ConfigurationAt(group.Node.Term, group.Log.CommitIndex) is not { } expected
            || expected.Equals(group.Node.Configuration)
        )
            return;
        throw new ViolationException(
            "ConfigurationsFollowTheLog",
            $"node {node.Id} {group.Id} at {group.Log.CommitIndex} has {group.Node.Configuration}, committed is {expected}; the log is {group.Log.Health}, from {group.Store.FirstIndex} to {group.Store.LastIndex}"
        );
    }

    private record struct Seen
    {
        /// <summary>The replica instance, which is replaced after each restart or failure.</summary>
        internal RaftReplica? Group { get; set; }

        internal LogIndex Commit { get; set; }

        internal LogIndex LastIndex { get; set; }

        internal Term LedTerm { get; set; }

        internal long LedSince { get; set; }

        internal long ConfiguredAt { get; set; }

        internal RaftConfiguration? Configuration { get; set; }

        internal Offset HighWatermark { get; set; }

        internal Offset Start { get; set; }

        internal long Generation { get; set; }

        internal bool IsSuspect { get; set; }

        internal bool IsRefilling { get; set; }

        internal bool IsInDoubt { get; set; }

        internal bool IsQuiesced { get; set; }
    }
}
