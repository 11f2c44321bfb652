namespace RaftLog.Admin.Models;

/// <summary>One page of a list.</summary>
/// <param name="Items">The items on this page.</param>
/// <param name="Total">The number of items that match the filters, across all pages.</param>
/// <param name="NextPageToken">The pageToken of the next page; null on the last.</param>
/// <param name="Missing">The data missing from this response.</param>
internal sealed record Page<T>(IReadOnlyList<T> Items, int Total, string? NextPageToken, IReadOnlyList<Gap> Missing);
