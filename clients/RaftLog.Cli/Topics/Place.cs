using System.Globalization;
using RaftLog.Server.Configuration;

namespace RaftLog.Cli.Topics;

/// <summary>A place in each partition of a topic, as people write it: <c>start</c>, <c>end</c>, <c>@42</c>, <c>-100</c>, <c>-2h</c>, <c>2026-01-31T10:00Z</c>.</summary>
internal sealed class Place
{
    internal const string Help = "start, end, @OFFSET, -N (so many before the end of each partition), -2h (so long ago), or a time such as 2026-01-31T10:00Z.";

    private static readonly string[] TimeFormats = ["yyyy-MM-dd'T'HH:mmzzz", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz"];

    /// <summary>From the end of a partition to the offset that is meant.</summary>
    private readonly Func<long, long>? _offsetOf;

    private Place(Position position) => Position = position;

    private Place(Func<long, long> offsetOf) => _offsetOf = offsetOf;

    internal static Place Start { get; } = new(Position.Earliest);

    internal static Place End { get; } = new(Position.End);

    /// <summary>Null for a place that is counted in offsets: it takes a look at the partitions.</summary>
    internal Position? Position { get; }

    internal static Option<Place?> Option(string name, string description) => Values.Of<Place?>(name, "PLACE", description, Parse);

    /// <exception cref="FormatException">It is none.</exception>
    internal static Place Parse(string text) => text switch
    {
        "start" => Start,
        "end" => End,
        ['@', .. var digits] when TryParseCount(digits, out var offset) => new Place(_ => offset),
        ['-', .. var digits] when TryParseCount(digits, out var count) => new Place(end => end - count),
        ['-', .. var span] when Units.TryParseMilliseconds(span, out var milliseconds) =>
            new Place(Position.AtTime(DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - milliseconds)))),
        _ when TryParseTime(text, out var time) => new Place(Position.AtTime(time)),
        _ => throw new FormatException("start, end, an offset (@42), records before the end (-100), a time ago (-2h), or a time with its zone (2026-01-31T10:00Z)"),
    };

    /// <summary>ISO 8601 with a zone: without one, people mean local time or UTC, and records would be lost by the difference.</summary>
    internal static bool TryParseTime(string text, out DateTimeOffset time) =>
        DateTimeOffset.TryParseExact(text.EndsWith('Z') ? text[..^1] + "+00:00" : text, TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.None, out time);

    /// <summary>The offset in each partition. One that a partition does not have becomes its first or its end.</summary>
    internal async Task<IReadOnlyDictionary<int, long>> FindAsync(AdminClient admin, string topic, CancellationToken ct)
    {
        if (_offsetOf is null) return await admin.ListOffsetsAsync(topic, Position!, ct); // it has one of the two
        var starts = await admin.ListOffsetsAsync(topic, Position.Earliest, ct);
        var ends = await admin.ListOffsetsAsync(topic, Position.End, ct);
        return ends.ToDictionary(static end => end.Key, end => Math.Min(end.Value, Math.Max(starts.GetValueOrDefault(end.Key), _offsetOf(end.Value))));
    }

    /// <summary>As <see cref="FindAsync(AdminClient, string, CancellationToken)"/>, in some partitions; in all when none is named.</summary>
    /// <exception cref="CliException">The topic has no such partition.</exception>
    internal async Task<SortedDictionary<int, long>> FindAsync(AdminClient admin, string topic, int[] partitions, CancellationToken ct)
    {
        var all = await FindAsync(admin, topic, ct);
        foreach (var partition in partitions) Partitions.Check(topic, partition, all.Count);
        return new SortedDictionary<int, long>(all.Where(p => partitions.Length == 0 || partitions.Contains(p.Key)).ToDictionary());
    }

    /// <summary>The place for a reader of some partitions; of all when none is named.</summary>
    internal async Task<Position> ToPositionAsync(AdminClient admin, string topic, int[] partitions, CancellationToken ct) =>
        partitions.Length == 0 && Position is not null ? Position : Position.AtOffsets(await FindAsync(admin, topic, partitions, ct));

    private static bool TryParseCount(string digits, out long count) => long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out count);
}
