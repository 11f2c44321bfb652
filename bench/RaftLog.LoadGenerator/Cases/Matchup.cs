namespace RaftLog.LoadGenerator.Cases;

/// <summary>
/// Contenders that are measured in alternating rounds: one rival, and all of ours that are compared with it.
/// </summary>
/// <param name="Rival">The denominator of the ratios.</param>
/// <param name="Ours">The numerators.</param>
/// <param name="Rounds">The number of measured runs of each contender.</param>
internal sealed record Matchup(Contender Rival, IReadOnlyList<Contender> Ours, int Rounds)
{
    /// <summary>Groups the cases by rival, so that each rival is warmed up once.</summary>
    internal static IEnumerable<Matchup> Plan(IEnumerable<AcceptanceCase> cases, int rounds) =>
        cases
            .GroupBy(static c => c.Theirs.ToString())
            .Select(same => new Matchup(same.First().Theirs, [.. same.Select(static c => c.Ours)], rounds));

    /// <summary>
    /// The contenders in the order of a round. Even rounds run in reverse, so that neither side always goes first.
    /// </summary>
    internal IEnumerable<Contender> Order(int round) => round % 2 == 0 ? [.. Ours.Reverse(), Rival] : [Rival, .. Ours];
}
