using Microsoft.EntityFrameworkCore.Infrastructure;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Detects <c>ChangeTracker.Clear()</c>, which raises no event. The tracker keeps the entry of a detached entity until
/// it is cleared, and does not list it.
/// </summary>
internal sealed class TrackerGeneration(DbContext context)
{
    private readonly Row _marker = [];

    /// <summary>The same object until the next <c>Clear()</c>.</summary>
#pragma warning disable EF1001 // Only the entry's identity is used.
    internal object Current => context.EntryOf(_marker).GetInfrastructure();
#pragma warning restore EF1001
}
