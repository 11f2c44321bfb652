using RaftLog.Primitives;

namespace RaftLog.Replication.Replicas;

/// <summary>Receives a replica's events. Implemented by the replica's owner and called only from the pump.</summary>
internal interface IReplicaListener
{
    /// <summary>Everything up to <paramref name="index"/> (inclusive) is committed.</summary>
    void Committed(LogIndex index);

    /// <summary>Role, term or known leader changed.</summary>
    void RoleChanged();

    /// <summary>The replica stopped because it failed, is corrupt or was closed.</summary>
    void Stopped();

    /// <summary>False while the listener has pending work that prevents quiescing.</summary>
    bool MayQuiesce { get; }

    /// <summary>True while the listener needs ticks, which a single-replica leader does not otherwise get.</summary>
    bool NeedsTicks { get; }

    void Ticked();

    void DiskFilled();

    /// <summary>Called in each round, before anything is published. An exception stops this replica.</summary>
    void CheckInvariants();

    /// <summary>A pump round has ended, so state may now be published to other threads.</summary>
    void RoundEnded();
}
