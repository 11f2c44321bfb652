namespace RaftLog.Simulator;

/// <summary>The kinds of simulated run. Each restricts the faults and settings that a seed may choose.</summary>
internal enum RunKind
{
    /// <summary>Every fault that the cluster must survive.</summary>
    General,

    /// <summary>Any number of disks fail at once.</summary>
    Outage,

    /// <summary>Share groups, under the faults that lose no committed data.</summary>
    Shares,

    /// <summary>The disks have a capacity, and records fill them.</summary>
    FullDisks,
}
