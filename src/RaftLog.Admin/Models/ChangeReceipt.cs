namespace RaftLog.Admin.Models;

/// <summary>The result of an accepted change.</summary>
/// <param name="IsApplied">False after a dry run.</param>
internal sealed record ChangeReceipt(bool IsApplied);

/// <summary>The result of an accepted change of a topic's configs.</summary>
/// <param name="IsApplied">False after a dry run.</param>
/// <param name="Warnings">The new limits that cannot have their effect, with the reasons.</param>
internal sealed record ConfigReceipt(bool IsApplied, IReadOnlyList<string> Warnings);
