using RaftLog.Protocol;

namespace RaftLog.Coordination.Transactions;

/// <summary>What a request does to the state of its id.</summary>
/// <param name="Answer">Null when the request is to be decided again once the markers are written.</param>
/// <param name="Next">The new state; null when it stays.</param>
/// <param name="Cause">What ended the transaction, when this step ends one.</param>
internal readonly record struct TransactionStep(TransactionAnswer? Answer, StoredTransaction? Next = null, TransactionEndCause? Cause = null)
{
    internal static TransactionStep Wait => default;

    internal static TransactionStep Refuse(ErrorCode error) => new(TransactionAnswer.Refused(error));

    internal static TransactionStep Keep(StoredTransaction stored) => new(new TransactionAnswer(ErrorCode.None, stored.Owner));

    internal static TransactionStep Become(StoredTransaction next) => Keep(next) with { Next = next };
}
