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

    /// <summary>Outside a transaction, a savepoint ends with its statement.</summary>
    private const string Probe = "SAVEPOINT raftlog_probe; RELEASE SAVEPOINT raftlog_probe";

    /// <summary>Restarts the session's transaction if it has ended, so that the context's commit applies.</summary>
    /// <param name="context">The context.</param>
    /// <param name="isAsync">False to complete synchronously.</param>
    /// <param name="ct">Cancels the statements.</param>
    internal static async Task ResumeAsync(DbContext context, bool isAsync, CancellationToken ct)
    {
        if (
            !context.IsMySql()
            || context.Database.CurrentTransaction?.GetDbTransaction() is not { Connection: { } connection } transaction
        )
            return;
        using var command = connection.CreateCommand();
        command.Transaction = transaction;
        try
        {
            await ExecuteAsync(Probe).ConfigureAwait(false);
        }
        catch (DbException e) when (e.Data["Server Error Code"] is NoSuchSavepoint)
        {
            await ExecuteAsync("START TRANSACTION").ConfigureAwait(false);
        }

        Task<int> ExecuteAsync(string sql)
        {
            command.CommandText = sql;
            return isAsync ? command.ExecuteNonQueryAsync(ct) : Task.FromResult(command.ExecuteNonQuery());
        }
    }
}
