using RaftLog.Server.AdminApi;

namespace RaftLog.Server.Tests.AdminApi;

public sealed class PagingTests
{
    [Theory]
    [InlineData("lag", 1)]
    [InlineData("lag", 7)]
    [InlineData("-lag", 50)]
    [InlineData("-lag", 1000)]
    public void Pages_of_a_shuffled_list_hold_each_item_once_with_ties_ordered_by_name(string sort, int limit)
    {
        var random = new Random(limit);
        Paging.SortPosition[] all =
        [
            .. Enumerable.Range(0, 200).Select(i => new Paging.SortPosition(random.Next(-1, 9), $"group-{i:D3}")),
        ];
        List<Paging.SortPosition> expected = [.. all.OrderBy(place => sort == "lag" ? place.Rank : -place.Rank)];
        random.Shuffle(all);

        for (var seen = 0; seen < all.Length; seen += limit)
        {
            var page = new Paging(sort, limit, seen == 0 ? null : expected[seen - 1]).PageOf(
                all,
                static place => place,
                all.Length,
                []
            );

            Assert.Equal(expected.Skip(seen).Take(limit), page.Items);
            Assert.Equal(seen + limit < all.Length, page.NextPageToken is not null);
        }
    }
}
