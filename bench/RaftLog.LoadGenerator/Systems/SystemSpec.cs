namespace RaftLog.LoadGenerator.Systems;

/// <summary>What kind of system a run is against.</summary>
internal enum SystemKind
{
    RaftLog,
    Kafka,

    /// <summary>NATS JetStream as shipped: its servers sync every two minutes.</summary>
    Nats,

    /// <summary>NATS JetStream that syncs before each acknowledgement.</summary>
    NatsAlways,

    /// <summary>Our Raft layer alone: three replicas in one process.</summary>
    RaftLayer,

    /// <summary>SOFAJRaft: three replicas in one process.</summary>
    SofaJRaft,

    /// <summary>The least that a replicated log has to do, in the page cache.</summary>
    Prototype,

    /// <summary>The same, synced.</summary>
    PrototypeSynced,
}

/// <summary>A system to be started.</summary>
/// <param name="Kind">Which.</param>
/// <param name="Brokers">One or three.</param>
/// <param name="IsTls">Whether clients connect by TLS; between themselves brokers speak plainly.</param>
internal readonly record struct SystemSpec(SystemKind Kind, int Brokers, bool IsTls = false)
{
    internal string Name =>
        Kind switch
        {
            SystemKind.RaftLog => "RaftLog",
            SystemKind.Kafka => "Kafka",
            SystemKind.Nats => "NATS JetStream",
            SystemKind.NatsAlways => "NATS JetStream, sync always",
            SystemKind.RaftLayer => "RaftLog's Raft layer",
            SystemKind.SofaJRaft => "SOFAJRaft",
            SystemKind.Prototype => "prototype",
            _ => "prototype, synced",
        };

    /// <inheritdoc/>
    public override string ToString() => $"{Name} x {Brokers}{(IsTls ? ", TLS" : "")}";
}
