namespace RaftLog.Simulator;

/// <summary>
/// The fault types. Each seed enables a subset. A fault counts once, however many messages or writes it affects.
/// </summary>
internal enum FaultKind
{
    Loss,
    Duplication,
    LongDelays,
    Reordering,
    OneWayCut,
    Partition,
    Pause,
    Stop,
    Kill,
    PowerCut,
    PowerCutOfAll,
    CrashInFlush,
    FailedSync,
    FullDisk,
    SlowDisk,
    BitRot,
    LostLog,
    Wipe,
    RolledBack,
    ClockJump,
    Transfer,
    Membership,

    // Only seeds that have Swarm.HasFlakyDisks use the following faults.
    HungDisk,
    ReadError,
}
