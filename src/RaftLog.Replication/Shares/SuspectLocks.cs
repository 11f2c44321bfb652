namespace RaftLog.Replication.Shares;

/// <summary>How strongly a record is suspected of crashing its workers. The numbers are sent between brokers.</summary>
public enum Suspicion : byte
{
    /// <summary>The record is new, or a member has released it.</summary>
    None = 0,

    /// <summary>The last delivery ended by a disconnect or an expired lock.</summary>
    Suspect = 1,

    /// <summary>
    /// The record is delivered alone, to a member without other suspects, so that a crash is attributable to it.
    /// </summary>
    Isolated = 2,
}

/// <summary>Counts the suspect records that each member has locked in a broker's partitions. Thread-safe.</summary>
public sealed class SuspectLocks
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Group, string Member, Suspicion), long> _counts = [];
    private volatile bool _isEmpty = true;

    /// <summary>True if a member may hold records of both suspicions at once.</summary>
    public static bool AreCompatible(Suspicion a, Suspicion b) =>
        a == Suspicion.None || b == Suspicion.None || (a != Suspicion.Isolated && b != Suspicion.Isolated);

    /// <summary>Returns the highest suspicion among a member's locked records.</summary>
    public Suspicion Of(string groupId, string member)
    {
        if (_isEmpty)
            return Suspicion.None;
        lock (_gate)
        {
            if (_counts.ContainsKey((groupId, member, Suspicion.Isolated)))
                return Suspicion.Isolated;
            return _counts.ContainsKey((groupId, member, Suspicion.Suspect)) ? Suspicion.Suspect : Suspicion.None;
        }
    }

    internal void Add(string groupId, in ShareRange locked) => Change(groupId, locked, locked.Count);

    internal void Remove(string groupId, in ShareRange locked) => Change(groupId, locked, -locked.Count);

    private void Change(string groupId, in ShareRange locked, long difference)
    {
        if (locked is not { Suspicion: not Suspicion.None, Member: { } member })
            return;
        lock (_gate)
        {
            var key = (groupId, member, locked.Suspicion);
            if ((_counts[key] = _counts.GetValueOrDefault(key) + difference) == 0)
                _counts.Remove(key);
            _isEmpty = _counts.Count == 0;
        }
    }
}
