namespace RaftLog.LoadGenerator.Cases;

/// <summary>One row of the acceptance table.</summary>
/// <param name="Key">The name on the command line.</param>
/// <param name="Title">The name in the table.</param>
/// <param name="Ours">The RaftLog contender.</param>
/// <param name="Theirs">The rival.</param>
/// <param name="Criteria">The compared metrics.</param>
internal sealed record AcceptanceCase(
    string Key,
    string Title,
    Contender Ours,
    Contender Theirs,
    params Criterion[] Criteria
);
