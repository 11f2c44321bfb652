using System.Transactions;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>Finds a context's transaction of <c>System.Transactions</c>.</summary>
internal static class AmbientTransactions
{
    /// <summary>Returns the enlisted transaction, or else that of the current scope; null for none.</summary>
    internal static Transaction? AmbientTransaction(this DbContext context) =>
        context.Database.GetEnlistedTransaction() ?? Transaction.Current;
}
