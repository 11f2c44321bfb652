using System.Diagnostics;

namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>
/// Checks that a partition has one owner. Two members may overlap only if the coordinator may have expelled one of
/// them, which that member learns later. Thread-safe.
/// </summary>
internal sealed class Ownership(History history)
{
    private readonly Lock _gate = new();
    private readonly List<(string Member, int Partition)> _claims = [];
    private readonly HashSet<string> _members = [];
    private readonly HashSet<string> _mayBeExpelled = [];
    private readonly Dictionary<string, int> _firstForbiddenIds = [];
    private readonly Stopwatch _age = Stopwatch.StartNew();
    private bool _isExpelling;

    internal void Add(string member)
    {
        lock (_gate)
            _members.Add(member);
    }

    /// <summary>
    /// A member was assigned a partition, or began to process one of its records. Claims are counted.
    /// </summary>
    internal void Claim(string member, int partition)
    {
        lock (_gate)
        {
            _claims.Add((member, partition));

            // The brokers' clock also follows real time, so in a run this old a session may expire by itself.
            if (_mayBeExpelled.Contains(member) || _age.Elapsed > ModelCluster.SessionTimeout / 2)
                return;
            foreach (
                var other in _claims.Where(c =>
                    c.Partition == partition && c.Member != member && !_mayBeExpelled.Contains(c.Member)
                )
            )
                history.Fail(Check.OneOwner, $"{member} has partition {partition} while {other.Member} still has it");
        }
    }

    internal void Release(string member, int partition)
    {
        lock (_gate)
            _claims.Remove((member, partition));
    }

    /// <summary>A member knows that it has lost its partitions. Its next ones come from a new membership.</summary>
    internal void NoteLost(string member)
    {
        lock (_gate)
        {
            if (!_isExpelling)
                _mayBeExpelled.Remove(member);
        }
    }

    /// <summary>
    /// Runs an action during which the coordinator may take partitions from any member without waiting for it.
    /// </summary>
    internal async Task ExpelAsync(Func<Task> action)
    {
        lock (_gate)
        {
            _isExpelling = true;
            _mayBeExpelled.UnionWith(_members);
        }

        await action();
        lock (_gate)
            _isExpelling = false;
    }

    /// <summary>
    /// A member's session has timed out on its own clock and it cannot rejoin, so it must get no record that is created
    /// later.
    /// </summary>
    internal void Forbid(string member, int firstId)
    {
        lock (_gate)
            _firstForbiddenIds.TryAdd(member, firstId);
    }

    /// <summary>Call it before the members can rejoin.</summary>
    internal void AllowAll()
    {
        lock (_gate)
            _firstForbiddenIds.Clear();
    }

    internal void CheckDelivery(string member, Entry entry)
    {
        lock (_gate)
        {
            if (_firstForbiddenIds.TryGetValue(member, out var first) && entry.Item.Id >= first)
                history.Fail(
                    Check.OneOwner,
                    $"{member} got {entry}, which was written after its session had timed out"
                );
        }
    }
}
