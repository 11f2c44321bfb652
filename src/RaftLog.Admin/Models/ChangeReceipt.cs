namespace RaftLog.Admin.Models;

/// <summary>The result of an accepted change.</summary>
/// <param name="IsApplied">False after a dry run.</param>
internal sealed record ChangeReceipt(bool IsApplied);
