using System.Buffers.Text;
using System.Globalization;
using System.Text;
using RaftLog.Server.AdminApi.Shapes;

namespace RaftLog.Server.AdminApi;

/// <summary>
/// Which page of a list is wanted. A token names the last item of a page and not a count, so items that come and go do not shift the next page, and
/// each broker can cut its own share of a list before it travels.
/// </summary>
/// <param name="Sort">What the list is sorted by, with <c>-</c> before it for descending.</param>
/// <param name="Limit">The most items of a page.</param>
/// <param name="After">Where the page before ended; null for the first.</param>
internal sealed record Paging(string Sort, int Limit, Paging.Place? After)
{
    internal const string ByName = "name";

    internal static readonly ApiParameter Search = new("search", "Only items whose name has this in it, in any case.");
    internal static readonly ApiParameter Size = ApiParameter.Integer("limit", "The most items of a page.", 1, 1000, byDefault: 50);
    internal static readonly ApiParameter Token = new("pageToken", "The nextPageToken of the page before, which had the same other parameters.");

    /// <summary>What the list is sorted by, in either direction.</summary>
    internal string Key { get; } = Sort.TrimStart('-');

    internal static ApiParameter SortBy(params string[] keys) => new("sort", "What to sort by; descending with - before it.")
    {
        Words = [.. keys.Prepend(ByName).SelectMany(static key => new[] { key, $"-{key}" })],
        Default = ByName,
    };

    internal static bool Finds(string? search, string name) => search is null || name.Contains(search, StringComparison.OrdinalIgnoreCase);

    /// <exception cref="ApiException">The token is not one of this list.</exception>
    internal static Paging Of(ApiRequest request, string sort)
    {
        var limit = (int)request.Integer(Size).GetValueOrDefault();
        if (ReadToken(request, sort) is not { } token) return new Paging(sort, limit, null);
        return token.Split(' ', 2) is [var rank, var name] && long.TryParse(rank, CultureInfo.InvariantCulture, out var number)
            ? new Paging(sort, limit, new Place(number, name))
            : throw ForeignToken();
    }

    /// <summary>A token that only a list in this <paramref name="order"/> takes back.</summary>
    internal static string WriteToken(string order, string content) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes($"{order} {content}"));

    /// <summary>The content of the request's token; null when it has none.</summary>
    /// <exception cref="ApiException">The token is not one of this order.</exception>
    internal static string? ReadToken(ApiRequest request, string order)
    {
        if (request.Text(Token) is not { } token) return null;
        return Base64Url.IsValid(token) && Encoding.UTF8.GetString(Base64Url.DecodeFromChars(token)).Split(' ', 2) is [var own, var content] && own == order
            ? content
            : throw ForeignToken();
    }

    internal static ApiException ForeignToken() => ApiException.Invalid("The pageToken is not from this list in this order. Begin again without it.");

    /// <summary>The items of the page in their order, and one more if there is one. No others are held meanwhile, so a long list may be made as it is read.</summary>
    internal List<T> Cut<T>(IEnumerable<T> items, Func<T, Place> placeOf)
    {
        var lastFirst = new PriorityQueue<T, Place>(Comparer<Place>.Create((a, b) => Compare(b, a)));
        foreach (var item in items)
        {
            var place = placeOf(item);
            if (After is not null && Compare(place, After) <= 0) continue;
            if (lastFirst.Count <= Limit) lastFirst.Enqueue(item, place);
            else lastFirst.EnqueueDequeue(item, place);
        }

        List<T> cut = new(lastFirst.Count);
        while (lastFirst.Count > 0) cut.Add(lastFirst.Dequeue());
        cut.Reverse();
        return cut;
    }

    internal Page<T> PageOf<T>(IEnumerable<T> items, Func<T, Place> placeOf, int total, IReadOnlyList<Gap> missing)
    {
        var cut = Cut(items, placeOf);
        if (cut.Count <= Limit) return new Page<T>(cut, total, null, missing);
        var last = placeOf(cut[Limit - 1]);
        return new Page<T>(cut[..Limit], total, WriteToken(Sort, string.Create(CultureInfo.InvariantCulture, $"{last.Rank} {last.Name}")), missing);
    }

    private int Compare(Place a, Place b)
    {
        var direction = Sort[0] == '-' ? -1 : 1;
        if (a.Rank != b.Rank) return direction * a.Rank.CompareTo(b.Rank);
        return (Sort == "-" + ByName ? -1 : 1) * string.CompareOrdinal(a.Name, b.Name);
    }

    /// <summary>Where an item stands.</summary>
    /// <param name="Rank">The figure that is sorted by: -1 when it is unknown, 0 when names are.</param>
    /// <param name="Name">Tells it from all others.</param>
    internal sealed record Place(long Rank, string Name);
}
