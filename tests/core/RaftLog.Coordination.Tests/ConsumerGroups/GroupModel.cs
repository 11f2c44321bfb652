using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

/// <summary>The expected outcome of a request; null while it is pending.</summary>
internal sealed class Expected
{
    internal string? Outcome { get; private set; }

    internal void Be(string outcome)
    {
        Assert.Null(Outcome);
        Outcome = outcome;
    }
}

/// <summary>
/// A reference model of a classic group: members, pending requests and deadlines. It checks deadlines instead of using
/// timers, and keeps its durable state as one snapshot. It follows the protocol description, not the state machine's
/// structure, so that the two do not share bugs.
/// </summary>
internal sealed class GroupModel
{
    internal const long SessionMs = 10_000;
    internal const long RebalanceMs = 25_000;
    internal const long NewMemberMs = 300_000;
    private const long Never = long.MaxValue;

    private Copy? _durable;

    internal enum Phase
    {
        Empty,
        Joining,
        Syncing,
        Stable,
    }

    internal List<Member> Members { get; private set; } = [];

    /// <summary>Issued member ids and their expiry times.</summary>
    internal SortedDictionary<string, long> Pending { get; } = new(StringComparer.Ordinal);

    internal Phase State { get; private set; }

    internal int Generation { get; private set; }

    internal string? Leader { get; private set; }

    internal SortedDictionary<int, long> Offsets { get; } = [];

    internal bool Exists => _durable is not null || Offsets.Count > 0;

    private long PhaseEnds { get; set; } = Never;

    internal Member? Find(string id) => Members.Find(member => member.Id == id);

    internal Member? FindInstance(string instance) => Members.Find(member => member.Instance == instance);

    internal void HandOut(string id, long now)
    {
        Create();
        Pending[id] = now + SessionMs;
    }

    internal Expected JoinNew(string id, string? instance, string topic, long now)
    {
        Create();
        Pending.Remove(id);
        var member = new Member
        {
            Id = id,
            Instance = instance,
            Topic = topic,
            IsNew = true,
            Deadline = now + NewMemberMs,
            Join = new Expected(),
        };
        Members.Add(member);
        Leader ??= id;
        var join = member.Join;
        if (State == Phase.Joining)
            CompleteIfReady(now);
        else
            Rebalance(now);
        return join;
    }

    internal Expected Restart(Member old, string id, string topic, long now)
    {
        End(ref old.Join, "FencedInstanceId");
        End(ref old.Sync, "FencedInstanceId");
        if (Leader == old.Id)
            Leader = id;
        var member = new Member
        {
            Id = id,
            Instance = old.Instance,
            Topic = topic,
            Deadline = now + SessionMs,
            HasSynced = true,
            Assignment = old.Assignment,
        };
        Members[Members.IndexOf(old)] = member;
        var join = new Expected();
        if (State == Phase.Stable && topic == old.Topic)
        {
            Save();
            join.Be(JoinOutcome(member));
            return join;
        }

        member.Join = join;
        if (State == Phase.Joining)
            CompleteIfReady(now);
        else
            Rebalance(now);
        return join;
    }

    internal Expected Rejoin(string id, string topic, long now)
    {
        var join = new Expected();
        if (Find(id) is not { } member)
        {
            join.Be("UnknownMemberId");
            return join;
        }

        var isChanged = member.Topic != topic;
        var isRepeat = !isChanged && (State == Phase.Syncing || (State == Phase.Stable && Leader != id));
        if (isRepeat)
        {
            member.Deadline = now + SessionMs;
            join.Be(JoinOutcome(member));
            return join;
        }

        End(ref member.Join, "RebalanceInProgress");
        member.Topic = topic;
        member.Join = join;
        if (State == Phase.Joining)
            CompleteIfReady(now);
        else
            Rebalance(now);
        return join;
    }

    internal Expected Sync(string id, int generation, IReadOnlyDictionary<string, string> assignments, long now)
    {
        var sync = new Expected();
        var error = Check(id, generation);
        if (error == ErrorCode.None && State == Phase.Joining)
            error = ErrorCode.RebalanceInProgress;
        if (error != ErrorCode.None)
        {
            sync.Be(error.ToString());
            return sync;
        }

        var member = Find(id)!; // the member id was validated above
        member.HasSynced = true;
        if (Members.All(static other => other.HasSynced))
            PhaseEnds = Never;
        if (State == Phase.Stable)
        {
            member.Deadline = now + SessionMs;
            sync.Be("None/" + member.Assignment);
            return sync;
        }

        End(ref member.Sync, "RebalanceInProgress");
        member.Sync = sync;
        if (Leader != id)
            return sync;
        State = Phase.Stable;
        foreach (var other in Members)
            other.Assignment = assignments.GetValueOrDefault(other.Id, "");
        Save();
        foreach (var other in Members.Where(static other => other.Sync is not null))
        {
            End(ref other.Sync, "None/" + other.Assignment);
            other.Deadline = now + SessionMs;
        }

        return sync;
    }

    internal ErrorCode Heartbeat(string id, int generation, long now)
    {
        var error = Check(id, generation);
        if (error != ErrorCode.None)
            return error;
        Find(id)!.Deadline = now + SessionMs; // the member id was validated above
        return State == Phase.Joining ? ErrorCode.RebalanceInProgress : ErrorCode.None;
    }

    internal ErrorCode Commit(string id, int generation, int partition, long offset, long now)
    {
        var isAnybody = id.Length == 0;
        if (!Exists && !isAnybody)
            return ErrorCode.GroupIdNotFound;
        if (isAnybody && State != Phase.Empty)
            return ErrorCode.UnknownMemberId;
        if (!isAnybody)
        {
            var error = Check(id, generation);
            if (error != ErrorCode.None)
                return error;
            if (State == Phase.Syncing)
                return ErrorCode.RebalanceInProgress;
            Find(id)!.Deadline = now + SessionMs; // the member id was validated above
        }

        Offsets[partition] = offset;
        return ErrorCode.None;
    }

    internal ErrorCode Leave(string id, long now)
    {
        if (Pending.Remove(id))
        {
            if (State == Phase.Joining)
                CompleteIfReady(now);
            return ErrorCode.None;
        }

        if (Find(id) is not { } member)
            return ErrorCode.UnknownMemberId;
        Remove(member);
        Gone(now);
        return ErrorCode.None;
    }

    /// <summary>Processes all deadlines up to <paramref name="end"/>, earliest first.</summary>
    internal void Pass(long end)
    {
        while (true)
        {
            var now = Members.Select(static member => member.Deadline).Concat(Pending.Values).Append(PhaseEnds).Min();
            if (now > end)
                return;
            if (Pending.FirstOrDefault(row => row.Value == now) is { Key: { } id })
            {
                Pending.Remove(id);
                if (State == Phase.Joining)
                    CompleteIfReady(now);
            }
            else if (Members.Find(member => member.Deadline == now) is { } member)
            {
                Expire(member, now);
            }
            else
            {
                EndPhase(now);
            }
        }
    }

    /// <summary>Fails over to a coordinator that has only the saved state. Pending requests get no response.</summary>
    internal void Failover(long now)
    {
        Pending.Clear();
        PhaseEnds = Never;
        Members = [.. (_durable?.Members ?? []).Select(member => member.Again(now + SessionMs))];
        (Generation, Leader) = _durable is { } copy ? (copy.Generation, copy.Leader) : (0, null);
        State = Members.Count == 0 ? Phase.Empty : Phase.Stable;
    }

    private static void End(ref Expected? waiting, string outcome)
    {
        waiting?.Be(outcome);
        waiting = null;
    }

    private void Create()
    {
        if (_durable is null)
            Save();
    }

    private void Save() =>
        _durable = new Copy(
            Generation,
            Members.Count == 0 ? null : Leader,
            [.. Members.Select(static member => member.Again(Never))]
        );

    private void SaveStaticIds()
    {
        if (_durable is not { } saved)
            return;
        foreach (var member in saved.Members)
        {
            if (member.Instance is null || FindInstance(member.Instance) is not { } current)
                continue;
            if (saved.Leader == member.Id)
                _durable = saved with { Leader = current.Id };
            member.Id = current.Id;
        }
    }

    private ErrorCode Check(string id, int generation)
    {
        if (Find(id) is null)
            return ErrorCode.UnknownMemberId;
        return generation == Generation ? ErrorCode.None : ErrorCode.IllegalGeneration;
    }

    private string JoinOutcome(Member member)
    {
        var isToldAll = member.Id == Leader;
        return $"None/{Generation}/{Leader}/{(isToldAll ? Members.Count : 0)}";
    }

    private void Rebalance(long now)
    {
        if (State == Phase.Syncing)
        {
            foreach (var member in Members)
            {
                member.Assignment = "";
                if (member.Sync is null)
                    continue;
                End(ref member.Sync, "RebalanceInProgress");
                member.Deadline = now + SessionMs;
            }
        }

        var isFirst = State == Phase.Empty;
        State = Phase.Joining;
        PhaseEnds = now + (Members.Count == 0 ? 0 : RebalanceMs);
        if (isFirst || Members.Count == 0)
            Complete(now);
        else
            CompleteIfReady(now);
    }

    private void CompleteIfReady(long now)
    {
        if (Pending.Count == 0 && Members.All(static member => member.Join is not null))
            Complete(now);
    }

    private void Complete(long now)
    {
        foreach (var missing in Members.Where(static member => member.Join is null && member.Instance is null).ToList())
            Remove(missing);
        if (Members.Count > 0 && Members.All(static member => member.Join is null))
        {
            PhaseEnds = now + RebalanceMs;
            return;
        }

        Generation++;
        if (Members.Count == 0)
        {
            State = Phase.Empty;
            PhaseEnds = Never;
            Save();
            return;
        }

        // A group with members has a leader.
        if (Find(Leader!)?.Join is null)
            Leader = Members.First(static member => member.Join is not null).Id;
        SaveStaticIds();
        State = Phase.Syncing;
        PhaseEnds = now + RebalanceMs;
        foreach (var member in Members)
        {
            (member.IsNew, member.HasSynced, member.Deadline) = (false, false, now + SessionMs);
            End(ref member.Join, JoinOutcome(member));
        }
    }

    private void EndPhase(long now)
    {
        PhaseEnds = Never;
        if (State == Phase.Joining)
        {
            Complete(now);
            return;
        }

        var missing = Members.Where(static member => !member.HasSynced).ToList();
        if (missing.Count == 0)
            return;
        foreach (var member in missing)
            Remove(member);
        Rebalance(now);
    }

    private void Expire(Member member, long now)
    {
        member.Deadline = Never;
        var isWaiting = member.Join is not null || member.Sync is not null;
        if (isWaiting && !member.IsNew)
            return;
        Remove(member);
        Gone(now);
    }

    private void Gone(long now)
    {
        if (State is Phase.Syncing or Phase.Stable)
            Rebalance(now);
        else if (State == Phase.Joining)
            CompleteIfReady(now);
    }

    private void Remove(Member member)
    {
        End(ref member.Join, "UnknownMemberId");
        End(ref member.Sync, "UnknownMemberId");
        Members.Remove(member);
        if (Leader == member.Id)
            Leader = Members.FirstOrDefault()?.Id;
    }

    internal sealed class Member
    {
        internal Expected? Join;
        internal Expected? Sync;

        public required string Id { get; set; }

        public required string? Instance { get; init; }

        public required string Topic { get; set; }

        public required long Deadline { get; set; }

        public bool IsNew { get; set; }

        public bool HasSynced { get; set; }

        public string Assignment { get; set; } = "";

        internal Member Again(long deadline) =>
            new()
            {
                Id = Id,
                Instance = Instance,
                Topic = Topic,
                Deadline = deadline,
                HasSynced = true,
                Assignment = Assignment,
            };
    }

    private sealed record Copy(int Generation, string? Leader, List<Member> Members);
}
