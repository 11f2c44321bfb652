namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>
/// The outbox of the scope's context, for code that should not depend on EF Core. <c>AddOutbox</c> registers it as a
/// scoped service. If several contexts have an outbox, its service key is the context's type.
/// </summary>
public interface IOutbox
{
    /// <inheritdoc cref="RaftLogDbContextExtensions.AddRecordAsync"/>
    Task<Guid> AddRecordAsync<TKey, TValue>(
        string topic,
        TKey key,
        TValue value,
        RecordOptions options = default,
        CancellationToken ct = default
    );

    /// <inheritdoc cref="RaftLogDbContextExtensions.KeepRecords"/>
    void KeepRecords();

    /// <inheritdoc cref="RaftLogDbContextExtensions.DiscardRecords"/>
    void DiscardRecords();
}
