using RaftLog.Raft;

namespace RaftLog.Simulator.Scope;

/// <summary>
/// The log of a group that changes its voters: an entry of term 1, one of term 2, the joint and the final entry of each
/// change, and an entry of term 3.
/// </summary>
internal sealed class GroupHistory
{
    internal static readonly Term LastTerm = new(3);

    private readonly List<RaftConfiguration> _configurations;

    /// <param name="voterSets">
    /// The voters at each stage: a digit for each replica, and <c>w</c> for the witness.
    /// </param>
    private GroupHistory(params string[] voterSets)
    {
        Name = string.Join(" to ", voterSets);
        Members = [.. string.Concat(voterSets).Distinct().Order().Select(MemberOf)];
        var current = RaftConfiguration.Create(voterSets[0].Select(MemberOf));
        _configurations = [current, current, current];
        foreach (var voters in voterSets.Skip(1))
        {
            var joint = current.EnterJoint(RaftConfiguration.Create(voters.Select(MemberOf)));
            _configurations.AddRange([joint, current = joint.LeaveJoint()]);
        }

        _configurations.Add(current);
    }

    /// <summary>
    /// Every change between voter sets of up to three replicas and a witness, except for renamings, the smallest first.
    /// Then some with a fourth replica or two changes.
    /// </summary>
    internal static IEnumerable<GroupHistory> All()
    {
        string[] first = ["1", "12", "12w", "123"];
        string[] second = ["1", "2", "3", "12", "13", "23", "12w", "13w", "23w", "123"];
        var changes = first
            .SelectMany(from => second.Where(to => to != from).Select(to => (From: from, To: to)))
            .DistinctBy(static change =>
                (change.From, change.To.Count(char.IsDigit), change.To.Length, change.To.Count(change.From.Contains))
            )
            .Select(static change => new GroupHistory(change.From, change.To));
        GroupHistory[] larger =
        [
            new("123", "234"),
            new("123", "4"),
            new("1", "12", "2"),
            new("123", "12", "123"),
            new("12w", "13w", "12w"),
            new("123", "124", "123"),
        ];
        return first
            .Select(static voters => new GroupHistory(voters))
            .Concat(changes)
            .OrderBy(static history => history.Members.Length)
            .Concat(larger);
    }

    internal string Name { get; }

    internal Member[] Members { get; }

    internal int LastIndex => _configurations.Count - 1;

    internal Term TermAt(int index) => index == LastIndex ? LastTerm : new Term(Math.Min(index, 2));

    /// <summary>The configuration in force in a log that ends at <paramref name="index"/>.</summary>
    internal RaftConfiguration ConfigurationAt(int index) => _configurations[index];

    /// <summary>The entry that holds that configuration; 0 for the first voters.</summary>
    internal int ConfigurationIndexAt(int index)
    {
        while (index > 0 && ReferenceEquals(_configurations[index], _configurations[index - 1]))
            index--;
        return index;
    }

    private static Member MemberOf(char name)
    {
        var id = name == 'w' ? 9 : name - '0';
        var uuid = new Guid(id, 0, 0, [0, 0, 0, 0, 0, 0, 0, 0]);
        return new Member(new NodeId(id), name == 'w' ? WitnessId.Of(uuid) : uuid);
    }
}
