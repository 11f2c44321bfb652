namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>A part of a list.</summary>
/// <param name="Items">The part.</param>
/// <param name="Total">How many items pass the filters, on all pages.</param>
/// <param name="NextPageToken">The pageToken of the next page; null on the last.</param>
/// <param name="Missing">What the answer lacks.</param>
internal sealed record Page<T>(IReadOnlyList<T> Items, int Total, string? NextPageToken, IReadOnlyList<Gap> Missing);
