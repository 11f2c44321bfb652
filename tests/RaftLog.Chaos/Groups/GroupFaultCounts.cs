namespace RaftLog.Chaos.Groups;

/// <summary>How often each thing happens in a run of the groups suite.</summary>
internal sealed record GroupFaultCounts
{
    /// <summary>In each round something happens to a member of every group.</summary>
    internal required int MemberRounds { get; init; }

    /// <summary>kill -9 of a coordinator; in every other one, a member changes at the same time.</summary>
    internal required int Kills { get; init; }

    /// <summary>SIGSTOP of a coordinator for longer than an election takes.</summary>
    internal required int Pauses { get; init; }

    /// <summary>How many members a group has at first.</summary>
    internal required int Members { get; init; }

    /// <summary>How many it may come to.</summary>
    internal required int MembersMax { get; init; }

    /// <summary>For every change.</summary>
    internal static GroupFaultCounts Short { get; } =
        new()
        {
            MemberRounds = 3,
            Kills = 2,
            Pauses = 1,
            Members = 3,
            MembersMax = 4,
        };

    /// <summary>Once for a release; takes about half an hour.</summary>
    internal static GroupFaultCounts Long { get; } =
        new()
        {
            MemberRounds = 60,
            Kills = 40,
            Pauses = 20,
            Members = 5,
            MembersMax = 10,
        };

    internal static GroupFaultCounts? Named(string name) =>
        name switch
        {
            "short" => Short,
            "long" => Long,
            _ => null,
        };

    /// <inheritdoc/>
    public override string ToString() =>
        $"{MemberRounds} rounds of members, {Kills} kills and {Pauses} pauses of coordinators";
}
