using System.Globalization;

namespace RaftLog.Cli.Topics;

/// <summary>
/// A position in each partition of a topic, in command-line syntax: <c>start</c>, <c>end</c>, <c>@42</c>, <c>-100</c>,
/// <c>-2h</c>, <c>2026-01-31T10:00Z</c>.
/// </summary>
internal sealed class PositionSpec
{
    internal const string Help =
        "start, end, @OFFSET, @0:42,1:17 (an offset for each partition), -N (N offsets before the end of each partition), -2h (two hours ago), or a timestamp such as 2026-01-31T10:00Z.";

    private static readonly string[] TimeFormats =
    [
        .. from separator in (string[])["'T'", " "]
        from time in (string[])["HH:mm", "HH:mm:ss.FFFFFFF"]
        from zone in (string[])["zzz", "zz"]
        select $"yyyy-MM-dd{separator}{time}{zone}",
    ];

    /// <summary>Maps a partition and its end offset to the requested offset.</summary>
    private readonly Func<int, long, long>? _offsetOf;

    private PositionSpec(Position position) => Position = position;

    private PositionSpec(Func<int, long, long> offsetOf) => _offsetOf = offsetOf;

    internal static PositionSpec Start { get; } = new(Position.Earliest);

    internal static PositionSpec End { get; } = new(Position.End);

    /// <summary>Null for absolute and relative offsets, which must be resolved against each partition.</summary>
    internal Position? Position { get; }

    /// <summary>
    /// True if the position names offsets. Scripts use <c>@0</c> for the start, so it does not count.
    /// </summary>
    internal bool IsAbsolute { get; private init; }

    /// <summary>True if the position names an offset for each partition.</summary>
    internal bool IsList { get; private init; }

    internal bool IsTime { get; private init; }

    /// <summary>Returns the offset that the position names, before it is clamped; null if it names none.</summary>
    internal long? NamedOffsetIn(int partition) => IsAbsolute ? _offsetOf?.Invoke(partition, 0) : null;

    internal static Option<PositionSpec?> Option(string name, string description) =>
        Values.Of<PositionSpec?>(name, "POSITION", description, Parse);

    /// <exception cref="FormatException">The text is not a valid position.</exception>
    internal static PositionSpec Parse(string text) =>
        text switch
        {
            "start" or "earliest" or "beginning" or "oldest" => Start,
            "end" or "latest" or "newest" => End,
            ['@', .. var digits] when TryParseCount(digits, out var offset) => new PositionSpec((_, _) => offset)
            {
                IsAbsolute = offset > 0,
            },
            ['@', .. var list] when OffsetsOf(list) is { } offsets => new PositionSpec(
                (partition, _) => OffsetIn(offsets, partition)
            )
            {
                IsAbsolute = true,
                IsList = true,
            },
            ['-', .. var digits] when TryParseCount(digits, out var count) => new PositionSpec((_, end) => end - count),
            _ when TimeOf(text) is { } time => new PositionSpec(Position.AtTime(time)) { IsTime = true },
            _ => throw new FormatException(
                "start, end, an offset (@42), each partition's offset (@0:42,1:17), records before the end (-100), a relative time (-2h), or a timestamp with a time zone (2026-01-31T10:00Z)"
            ),
        };

    /// <summary>Parses a relative time such as <c>-2h</c>, or a timestamp. Returns null for other text.</summary>
    internal static DateTimeOffset? TimeOf(string text) =>
        text switch
        {
            ['-', .. var span] when Units.TryParseMilliseconds(span, out var milliseconds) =>
                DateTimeOffset.FromUnixTimeMilliseconds(
                    Math.Max(0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - milliseconds)
                ),
            _ => TryParseTime(text, out var time) ? time : null,
        };

    /// <summary>
    /// Parses ISO 8601, also with the space of RFC 3339 and SQL. Requires a time zone, because confusing local time
    /// with UTC could lose records.
    /// </summary>
    internal static bool TryParseTime(string text, out DateTimeOffset time) =>
        DateTimeOffset.TryParseExact(
            text.EndsWith('Z') ? text[..^1] + "+00:00" : text,
            TimeFormats,
            CultureInfo.InvariantCulture,
            DateTimeStyles.None,
            out time
        );

    /// <summary>Resolves the offset in each partition, clamped to the partition's start and end offsets.</summary>
    internal async Task<IReadOnlyDictionary<int, long>> ResolveOffsetsAsync(
        AdminClient admin,
        string topic,
        CancellationToken ct
    ) => await ResolveOffsetsAsync(admin, topic, [], ct);

    /// <summary>
    /// Like <see cref="ResolveOffsetsAsync(AdminClient, string, CancellationToken)"/>, for the given partitions. An
    /// empty array means all.
    /// </summary>
    /// <exception cref="CliException">The topic has no such partition.</exception>
    internal async Task<SortedDictionary<int, long>> ResolveOffsetsAsync(
        AdminClient admin,
        string topic,
        int[] partitions,
        CancellationToken ct
    )
    {
        // Position is not null when _offsetOf is null.
        if (_offsetOf is null)
            return new(
                await Partitions.FindOffsetsAsync(admin, topic, partitions, Position!, Isolation.ReadUncommitted, ct)
            );
        var logs = await Partitions.ReadRangesAsync(admin, topic, partitions, ct);
        return new(logs.ToDictionary(static log => log.Key, log => log.Value.Clamp(_offsetOf(log.Key, log.Value.End))));
    }

    /// <summary>Converts to a reader position for the given partitions. An empty array means all.</summary>
    internal async Task<Position> ToPositionAsync(
        AdminClient admin,
        string topic,
        int[] partitions,
        CancellationToken ct
    ) =>
        partitions.Length == 0 && Position is not null
            ? Position
            : Position.AtOffsets(await ResolveOffsetsAsync(admin, topic, partitions, ct));

    /// <summary>Parses <c>0:42,1:17</c>. Returns null for other text, and if a partition is repeated.</summary>
    private static Dictionary<long, long>? OffsetsOf(string list)
    {
        Dictionary<long, long> offsets = [];
        return list.Split(',')
            .All(item =>
                item.Split(':') is [var left, var right]
                && TryParseCount(left, out var partition)
                && TryParseCount(right, out var offset)
                && offsets.TryAdd(partition, offset)
            )
            ? offsets
            : null;
    }

    private static long OffsetIn(Dictionary<long, long> offsets, int partition) =>
        offsets.TryGetValue(partition, out var offset)
            ? offset
            : throw new CliException(
                ExitCode.UsageError,
                "The position is incomplete.",
                $"It has no offset for partition {partition}.",
                $"Add {partition}:OFFSET to the list."
            );

    private static bool TryParseCount(string digits, out long count) =>
        long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out count);
}
