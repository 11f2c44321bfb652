namespace RaftLog.Cli;

/// <summary>A change that a command is about to apply.</summary>
/// <param name="Plan">
/// The phrase that follows "This will" or "Would": <c>delete topic orders with 6 records</c>.
/// </param>
/// <param name="SuccessMessage">The success message: <c>Deleted topic orders.</c></param>
/// <param name="Row">
/// The machine-readable result, to which a <c>status</c> is added. Its tables are shown to the user as a preview.
/// </param>
/// <param name="Apply">Applies the change. May add fields to <paramref name="Row"/>.</param>
internal sealed record PlannedChange(string Plan, string SuccessMessage, Row Row, Func<Task> Apply)
{
    /// <summary>True if the change is safe only after all earlier changes have succeeded.</summary>
    internal bool NeedsEarlier { get; init; }

    /// <summary>Called after <see cref="Apply"/>. A result replaces <see cref="SuccessMessage"/>.</summary>
    internal Func<string?>? OtherOutcome { get; init; }
}
