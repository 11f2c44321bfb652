using System.Globalization;

namespace RaftLog.Chaos.Groups;

/// <summary>A consumer group under test: its members, history and convergence state.</summary>
/// <param name="name">Its id.</param>
/// <param name="partitions">How many partitions its members share.</param>
/// <param name="join">Creates a member for the given slot number.</param>
/// <param name="isStatic">
/// True for static membership (KIP-345): successive members in a slot share an instance id.
/// </param>
internal sealed class ChaosGroup(string name, int partitions, Func<GroupHistory, int, GroupMember> join, bool isStatic)
    : IDisposable
{
    private const int MembersMin = 3;
    private const int MembersMax = 10;

    private readonly SortedDictionary<int, GroupMember> _members = [];
    private readonly List<GroupMember> _gone = [];

    internal string Name => name;

    internal GroupHistory History { get; } = new();

    internal int Count => _members.Count;

    /// <summary>The reasons for unexpected member exits.</summary>
    internal IEnumerable<string> Failures =>
        _members
            .Values.Concat(_gone)
            .Where(static m => m.Failure is not null)
            .Select(static m => $"{m.Name}: {m.Failure}");

    /// <summary>The number of client restarts after fatal errors.</summary>
    internal int Restarts => _members.Values.Concat(_gone).Sum(static m => m.Restarts);

    internal void Fill(int members)
    {
        while (_members.Count < members)
            Join();
    }

    /// <summary>Applies a random membership change.</summary>
    /// <returns>A description of the change.</returns>
    internal async Task<string> ChangeAsync(Random random, int membersMax = MembersMax)
    {
        var kind = random.Next(isStatic ? 4 : 3);
        if (kind == 0 && _members.Count < Math.Min(membersMax, partitions))
            return $"{Join().Name} joins";
        if (kind == 1 && _members.Count > MembersMin)
            return $"{(await TakeAsync(random, kill: false)).Member.Name} leaves";
        var (place, victim) = await TakeAsync(random, kill: true);
        if (_members.Count >= MembersMin && kind != 3)
            return $"{victim.Name} dies";
        return $"{victim.Name} dies, and {Join(place).Name} takes its place";
    }

    /// <summary>
    /// True when all partitions are assigned, every member has at least one, and each partition's owner has an
    /// acknowledged commit that was sent after <paramref name="since"/>.
    /// </summary>
    internal bool HasConverged(long since)
    {
        var held = new HashSet<int>();
        foreach (var member in _members.Values)
        {
            var own = member.Held;
            if (own.Count == 0)
                return false;
            foreach (var partition in own)
            {
                if (!held.Add(partition) || !member.CommittedSince(partition, since))
                    return false;
            }
        }

        return held.Count == partitions;
    }

    /// <summary>Describes each member's assignment, to diagnose a group that does not converge.</summary>
    internal string Describe(long since) =>
        string.Join(
            "; ",
            _members.Values.Select(m =>
                $"{m.Name} holds {string.Join(',', m.Held.Select(p => m.CommittedSince(p, since) ? Text(p) : Text(p) + " (no commit)"))}"
            )
        );

    internal async Task EndAsync()
    {
        await Task.WhenAll(_members.Values.Select(static m => m.LeaveAsync()));
        _gone.AddRange(_members.Values);
        _members.Clear();
    }

    public void Dispose()
    {
        foreach (var member in _members.Values.Concat(_gone))
            member.Dispose();
    }

    private static string Text(int partition) => partition.ToString(CultureInfo.InvariantCulture);

    private GroupMember Join() => Join(Enumerable.Range(0, int.MaxValue).First(place => !_members.ContainsKey(place)));

    private GroupMember Join(int place) => _members[place] = join(History, place);

    private async Task<(int Place, GroupMember Member)> TakeAsync(Random random, bool kill)
    {
        var (place, victim) = _members.ElementAt(random.Next(_members.Count));
        _members.Remove(place);
        _gone.Add(victim);
        if (kill)
            victim.Kill();
        else
            await victim.LeaveAsync();
        return (place, victim);
    }
}
