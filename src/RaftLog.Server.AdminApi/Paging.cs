using System.Buffers.Text;
using System.Globalization;
using System.Text;
using RaftLog.Admin.Models;

namespace RaftLog.Server.AdminApi;

/// <summary>
/// Keyset pagination. A token identifies the last item of a page rather than a count, so added or removed items do not
/// shift the next page. Each broker can also use the token to send only the items that could be on the page.
/// </summary>
/// <param name="Sort">The sort key, prefixed with <c>-</c> for descending order.</param>
/// <param name="Limit">The maximum page size.</param>
/// <param name="After">The last position of the previous page, or null for the first page.</param>
internal sealed record Paging(string Sort, int Limit, Paging.SortPosition? After)
{
    internal const string ByName = "name";

    internal static readonly ApiParameter Search = new(
        "search",
        "Only items whose name contains this text (case-insensitive)."
    );
    internal static readonly ApiParameter Size = ApiParameter.Integer(
        "limit",
        "The maximum number of items per page.",
        1,
        1000,
        defaultValue: 50
    );
    internal static readonly ApiParameter Token = new(
        "pageToken",
        "The nextPageToken of the previous page. Keep the other parameters unchanged."
    );

    /// <summary>The sort key without its direction.</summary>
    internal string Key { get; } = Sort.TrimStart('-');

    internal static ApiParameter SortBy(params string[] keys) =>
        new("sort", "The sort key. Prefix it with - for descending order.")
        {
            AllowedValues = [.. keys.Prepend(ByName).SelectMany(static key => new[] { key, $"-{key}" })],
            Default = ByName,
        };

    internal static bool MatchesSearch(string? search, string name) =>
        search is null || name.Contains(search, StringComparison.OrdinalIgnoreCase);

    /// <exception cref="ApiException">The page token is invalid for this list.</exception>
    internal static Paging Of(string sort, int limit, string? pageToken)
    {
        if (ReadToken(pageToken, sort) is not { } token)
            return new Paging(sort, limit, null);
        return
            token.Split(' ', 2) is [var rank, var name]
            && long.TryParse(rank, CultureInfo.InvariantCulture, out var number)
            ? new Paging(sort, limit, new SortPosition(number, name))
            : throw InvalidToken();
    }

    /// <summary>Creates a token that is valid only for this sort <paramref name="order"/>.</summary>
    internal static string WriteToken(string order, string content) =>
        Base64Url.EncodeToString(Encoding.UTF8.GetBytes($"{order} {content}"));

    /// <summary>Returns the content of a page token, or null if there is none.</summary>
    /// <exception cref="ApiException">The token is malformed or belongs to another sort order.</exception>
    internal static string? ReadToken(string? token, string order)
    {
        if (token is null)
            return null;
        return
            Base64Url.IsValid(token)
            && Encoding.UTF8.GetString(Base64Url.DecodeFromChars(token)).Split(' ', 2) is [var tokenOrder, var content]
            && tokenOrder == order
            ? content
            : throw InvalidToken();
    }

    internal static ApiException InvalidToken() =>
        ApiException.Invalid(
            "The pageToken is invalid for this list and sort order. Omit it to start at the first page."
        );

    /// <summary>
    /// Returns the page's items in order, plus the next item if there is one. Only these are kept in memory, so the
    /// input may be a long lazy sequence.
    /// </summary>
    internal List<T> SelectPageItems<T>(IEnumerable<T> items, Func<T, SortPosition> positionOf)
    {
        var lastFirst = new PriorityQueue<T, SortPosition>(Comparer<SortPosition>.Create((a, b) => Compare(b, a)));
        foreach (var item in items)
        {
            var position = positionOf(item);
            if (After is not null && Compare(position, After) <= 0)
                continue;
            if (lastFirst.Count <= Limit)
                lastFirst.Enqueue(item, position);
            else
                lastFirst.EnqueueDequeue(item, position);
        }

        List<T> selected = new(lastFirst.Count);
        while (lastFirst.Count > 0)
            selected.Add(lastFirst.Dequeue());
        selected.Reverse();
        return selected;
    }

    internal Page<T> PageOf<T>(
        IEnumerable<T> items,
        Func<T, SortPosition> positionOf,
        int total,
        IReadOnlyList<Gap> missing
    )
    {
        var selected = SelectPageItems(items, positionOf);
        if (selected.Count <= Limit)
            return new Page<T>(selected, total, null, missing);
        var last = positionOf(selected[Limit - 1]);
        return new Page<T>(
            selected[..Limit],
            total,
            WriteToken(Sort, string.Create(CultureInfo.InvariantCulture, $"{last.Rank} {last.Name}")),
            missing
        );
    }

    private int Compare(SortPosition a, SortPosition b)
    {
        var direction = Sort[0] == '-' ? -1 : 1;
        if (a.Rank != b.Rank)
            return direction * a.Rank.CompareTo(b.Rank);
        return (Sort == "-" + ByName ? -1 : 1) * string.CompareOrdinal(a.Name, b.Name);
    }

    /// <summary>An item's position in the sort order.</summary>
    /// <param name="Rank">The numeric sort value: -1 if unknown, 0 when sorting by name.</param>
    /// <param name="Name">The item's unique name, which breaks ties.</param>
    internal sealed record SortPosition(long Rank, string Name);
}
