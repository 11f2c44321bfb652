using RaftLog.Admin.Models;

namespace RaftLog.Server.AdminApi.Requests;

/// <summary>Pages the lists that come from this broker's metadata, and so remain available in an outage.</summary>
internal static class MetadataLists
{
    /// <param name="items">The items that match the request's filters.</param>
    /// <param name="keyOf">Returns an item's unique sort key.</param>
    internal static Page<T> PageOf<T>(ApiRequest request, IEnumerable<T> items, Func<T, string> keyOf)
    {
        var all = items.ToList();
        return request
            .PagingBy(Paging.ByName)
            .PageOf(all, item => new(0, keyOf(item)), all.Count, StalenessOf(request));
    }

    /// <summary>Returns a gap if this broker's metadata is not being updated, and otherwise nothing.</summary>
    internal static Gap[] StalenessOf(ApiRequest request) =>
        request.Services.Cluster is { Controller.IsNone: true, SelfId: var self }
            ? [new(null, $"Broker {self} cannot reach a controller, so this list may be stale.")]
            : [];
}
