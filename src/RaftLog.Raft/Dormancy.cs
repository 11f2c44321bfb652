using RaftLog.Primitives;

namespace RaftLog.Raft;

// The released names of the quiescence types. Each member means the same as its counterpart in the new type.
#pragma warning disable CS1591

[Obsolete("Use QuiescedGroups")]
public sealed class Dormancy(DormancyOptions options, IRandom random)
{
    private readonly QuiescedGroups _groups = new(
        (options ?? throw new ArgumentNullException(nameof(options))).Convert(),
        random
    );

    public int SleepingCount => _groups.Count;

    public int TimeoutFactor
    {
        get => _groups.TimeoutFactor;
        set => _groups.TimeoutFactor = value;
    }

    public bool IsAlive(NodeId broker) => _groups.IsAlive(broker);

    public void Tick() => _groups.Tick();

    public void Lose(NodeId broker) => _groups.Lose(broker);

    public bool FollowerSleeps(NodeId leader, Guid incarnation, in SleepTie tie) =>
        _groups.TryAddFollower(leader, incarnation, tie.Convert());

    public void LeaderSleeps(in SleepTie tie, IReadOnlyList<NodeId> followers) =>
        _groups.AddLeader(tie.Convert(), followers);

    public void Forget(RaftGroupId group) => _groups.Forget(group);

    public SleepDigest DigestTowards(NodeId broker) => SleepDigest.Of(_groups.DigestTowards(broker));

    public void Heard(NodeId broker, Guid incarnation, SleepDigest digest) =>
        _groups.OnHeartbeat(broker, incarnation, digest.Convert());

    public IReadOnlyList<SleepWake> TakeWakes() =>
        [
            .. _groups
                .TakeWakes()
                .Select(wake => new SleepWake(wake.Group, (SleepWakeCause)wake.Cause, wake.JitterTicks)),
        ];

    public void Validate() => _groups.Validate();
}

[Obsolete("Use QuiescenceOptions")]
public sealed record DormancyOptions
{
    public int LapseTicks { get; init; } = 12;

    public int JitterTicks { get; init; } = 12;

    public int MismatchesMax { get; init; } = 3;

    public int MismatchWakes { get; init; } = int.MaxValue;

    public void Validate() => Convert().Validate();

    internal QuiescenceOptions Convert() =>
        new()
        {
            TimeoutTicks = LapseTicks,
            JitterTicks = JitterTicks,
            MismatchesMax = MismatchesMax,
            MismatchWakes = MismatchWakes,
        };
}

[Obsolete("Use QuiescePoint")]
public readonly record struct SleepTie(RaftGroupId Group, Term Term, LogIndex LastIndex)
{
    internal QuiescePoint Convert() => new(Group, Term, LastIndex);
}

[Obsolete("Use QuiesceDigest")]
public readonly record struct SleepDigest(int Count, ulong Sum)
{
    public SleepDigest With(in SleepTie tie) => Of(Convert().With(tie.Convert()));

    public SleepDigest Without(in SleepTie tie) => Of(Convert().Without(tie.Convert()));

    internal static SleepDigest Of(QuiesceDigest digest) => new(digest.Count, digest.Sum);

    internal QuiesceDigest Convert() => new(Count, Sum);
}

[Obsolete("Use GroupWake")]
public readonly record struct SleepWake(RaftGroupId Group, SleepWakeCause Cause, int JitterTicks);

[Obsolete("Use WakeCause")]
public enum SleepWakeCause : byte
{
    LeaderLost,
    DigestDiffers,
    FollowerReturned,
}
