namespace RaftLog.Simulator;

/// <summary>
/// The classes of faults. Each seed has some of them; a fault is one cause, however many messages or writes it costs.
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
}
