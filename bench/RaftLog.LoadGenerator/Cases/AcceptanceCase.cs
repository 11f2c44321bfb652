namespace RaftLog.LoadGenerator.Cases;

/// <summary>One row of the acceptance table.</summary>
/// <param name="Key">What it is called on the command line.</param>
/// <param name="Title">What it is called in the table.</param>
/// <param name="Ours">Our side.</param>
/// <param name="Theirs">What we are compared with.</param>
/// <param name="Criteria">What is compared.</param>
internal sealed record AcceptanceCase(
    string Key,
    string Title,
    Contender Ours,
    Contender Theirs,
    params Criterion[] Criteria
);
