namespace RaftLog.LoadGenerator.Systems;

/// <summary>The kind of system under test.</summary>
internal enum SystemKind
{
    RaftLog,
    Kafka,

    /// <summary>NATS JetStream that syncs before each acknowledgement.</summary>
    Nats,

    /// <summary>Our Raft layer alone: three replicas in one process.</summary>
    RaftLayer,

    /// <summary>SOFAJRaft: three replicas in one process.</summary>
    SofaJRaft,

    /// <summary>Another build of RaftLog, usually the previous release.</summary>
    Previous,

    /// <summary>The disk alone, written by fio.</summary>
    Disk,
}

/// <summary>A system to be started.</summary>
/// <param name="Kind">The kind of system.</param>
/// <param name="Brokers">One or three.</param>
/// <param name="IsTls">Whether clients use TLS. Inter-broker traffic is always plaintext.</param>
internal readonly record struct SystemSpec(SystemKind Kind, int Brokers, bool IsTls = false)
{
    internal string Name =>
        Kind switch
        {
            SystemKind.RaftLog => "RaftLog",
            SystemKind.Previous => "previous RaftLog",
            SystemKind.Kafka => "Kafka",
            SystemKind.Disk => "fio",
            SystemKind.Nats => "NATS JetStream, sync always",
            SystemKind.RaftLayer => "RaftLog's Raft layer",
            _ => "SOFAJRaft",
        };

    /// <inheritdoc/>
    public override string ToString() => $"{Name} x {Brokers}{(IsTls ? ", TLS" : "")}";
}
