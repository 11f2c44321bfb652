using RaftLog.Protocol;

namespace RaftLog.Coordination.Transactions;

/// <summary>The effect of a request on a transactional id's state.</summary>
/// <param name="Response">
/// The response; null if the request must be processed again once the markers are written.
/// </param>
/// <param name="Next">The new state; null if unchanged.</param>
/// <param name="Cause">The reason the transaction ends, if this step ends it.</param>
internal readonly record struct TransactionStep(
    TransactionResponse? Response,
    StoredTransaction? Next = null,
    TransactionEndCause? Cause = null
)
{
    internal static TransactionStep Wait => default;

    internal static TransactionStep Reject(ErrorCode error) => new(TransactionResponse.Rejected(error));

    internal static TransactionStep Unchanged(StoredTransaction stored) =>
        new(new TransactionResponse(ErrorCode.None, stored.Owner));

    internal static TransactionStep TransitionTo(StoredTransaction next) => Unchanged(next) with { Next = next };
}
