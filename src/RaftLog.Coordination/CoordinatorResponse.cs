namespace RaftLog.Coordination;

/// <summary>A response and the request it belongs to.</summary>
/// <param name="Handle">The request handle.</param>
/// <param name="Response">
/// The API response, populated for the request's version. For a request that covers several groups, this group's entry
/// in the response.
/// </param>
public readonly record struct CoordinatorResponse(IRequestHandle Handle, object Response);
