using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>
/// In MySQL, <c>TRUNCATE</c> and DDL end a transaction unnoticed, and each later statement would commit by itself.
/// </summary>
/// <remarks>Turning autocommit off does not help: a save can turn it on again, which commits.</remarks>
internal static class ImplicitCommit
{
    private const int NoSuchSavepoint = 1305;

    /// <summary>Outside a transaction, a savepoint ends with its statement. Its error replaces the earlier.</summary>
    private const string Probe = "SHOW ERRORS; SAVEPOINT raftlog_probe; RELEASE SAVEPOINT raftlog_probe";

    /// <summary>Restarts the session's transaction if it has ended, so that the context's commit applies.</summary>
    /// <param name="context">The context.</param>
    /// <param name="isAsync">False to complete synchronously.</param>
    /// <param name="ct">Cancels the statements.</param>
    /// <exception cref="InvalidOperationException">A deadlock has ended the transaction.</exception>
    internal static async Task ResumeAsync(DbContext context, bool isAsync, CancellationToken ct)
    {
        if (
            !context.IsMySql()
            || context.Database.CurrentTransaction?.GetDbTransaction() is not { Connection: { } connection } transaction
        )
            return;
        DeadlockGuard.Instance.ThrowIfRolledBack(context);
        using var command = connection.CreateCommand();
        (command.CommandText, command.Transaction) = (Probe, transaction);
        var followsDeadlock = false;
        try
        {
            using var results = isAsync ? await command.ExecuteReaderAsync(ct).ConfigureAwait(false) : ExecuteReader();
            followsDeadlock = DeadlockGuard.ListsDeadlock(results);
            while (isAsync ? await results.NextResultAsync(ct).ConfigureAwait(false) : NextResult(results)) { }
        }
        catch (DbException e) when (e.Data["Server Error Code"] is NoSuchSavepoint)
        {
            if (followsDeadlock)
                DeadlockGuard.Instance.NoteRollback(context, cause: null);
            DeadlockGuard.Instance.ThrowIfRolledBack(context);
            command.CommandText = "START TRANSACTION";
            _ = isAsync ? await command.ExecuteNonQueryAsync(ct).ConfigureAwait(false) : ExecuteNonQuery();
        }

        DbDataReader ExecuteReader() => command.ExecuteReader();

        int ExecuteNonQuery() => command.ExecuteNonQuery();

        static bool NextResult(DbDataReader results) => results.NextResult();
    }
}
