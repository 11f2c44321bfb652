namespace RaftLog.Chaos.Groups;

/// <summary>The number of faults of each kind in a run of the groups suite.</summary>
internal sealed record GroupFaultCounts
{
    /// <summary>The number of rounds; each round changes the membership of every group.</summary>
    internal required int MemberRounds { get; init; }

    /// <summary>The number of coordinator kills. Every second kill coincides with a membership change.</summary>
    internal required int Kills { get; init; }

    /// <summary>SIGSTOP of a coordinator for longer than an election takes.</summary>
    internal required int Pauses { get; init; }

    /// <summary>The initial group size.</summary>
    internal required int Members { get; init; }

    /// <summary>The maximum group size.</summary>
    internal required int MembersMax { get; init; }

    /// <summary>The short run, for every code change.</summary>
    internal static GroupFaultCounts Short { get; } =
        new()
        {
            MemberRounds = 3,
            Kills = 2,
            Pauses = 1,
            Members = 3,
            MembersMax = 4,
        };

    /// <summary>The long run, once per release; takes about half an hour.</summary>
    internal static GroupFaultCounts Long { get; } =
        new()
        {
            MemberRounds = 60,
            Kills = 40,
            Pauses = 20,
            Members = 5,
            MembersMax = 10,
        };

    internal static GroupFaultCounts Named(string name) =>
        name switch
        {
            "short" => Short,
            "long" => Long,
            _ => throw new ArgumentException($"Unknown plan '{name}'.", nameof(name)),
        };

    /// <inheritdoc/>
    public override string ToString() =>
        $"{MemberRounds} rounds of members, {Kills} kills and {Pauses} pauses of coordinators";
}
