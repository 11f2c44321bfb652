namespace RaftLog.LoadGenerator.Cases;

/// <summary>
/// Contenders that are measured in alternating rounds: one rival, and all of ours that are compared with it.
/// </summary>
/// <param name="Rival">The denominator of the ratios.</param>
/// <param name="Ours">The numerators; empty for a contender that is only measured.</param>
/// <param name="Rounds">The number of measured runs of each contender.</param>
internal sealed record Matchup(Contender Rival, IReadOnlyList<Contender> Ours, int Rounds)
{
    /// <summary>
    /// Groups the cases by rival, so that each rival is warmed up once. A contender in <paramref name="unpaired"/> runs
    /// once.
    /// </summary>
    internal static IReadOnlyList<Matchup> Plan(
        IEnumerable<AcceptanceCase> cases,
        IEnumerable<Ceiling> ceilings,
        IEnumerable<Contender> unpaired,
        int rounds
    ) =>
        [
            .. cases
                .Select(static c => (c.Ours, Rival: c.Theirs))
                .Concat(ceilings.Select(static c => (c.Ours, Rival: c.Prototype)))
                .GroupBy(static pair => pair.Rival.ToString())
                .Select(pairs => new Matchup(pairs.First().Rival, [.. pairs.Select(static pair => pair.Ours)], rounds))
                .Concat(unpaired.Select(static contender => new Matchup(contender, [], Rounds: 1)))
                .DistinctBy(static matchup => matchup.Rival.ToString()),
        ];

    /// <summary>
    /// The contenders in the order of a round. Even rounds run in reverse, so that neither side always goes first.
    /// </summary>
    internal IEnumerable<Contender> Order(int round) => round % 2 == 0 ? [.. Ours.Reverse(), Rival] : [Rival, .. Ours];
}
