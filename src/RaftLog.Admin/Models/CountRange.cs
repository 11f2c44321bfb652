using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>A count, as far as it is known. It is exact if both bounds are equal.</summary>
/// <param name="Min">The lower bound.</param>
/// <param name="Max">The upper bound; null if there is none, as when a partition has no leader.</param>
internal sealed record CountRange(long Min, long? Max)
{
    internal static CountRange Unknown { get; } = new(0, null);

    /// <summary>The count; null unless it is exact.</summary>
    [JsonIgnore]
    internal long? Exact => Min == Max ? Min : null;

    internal static CountRange Of(long? count) => new(count ?? 0, count);

    /// <summary>Returns null if there are no parts.</summary>
    internal static CountRange? Sum(IEnumerable<CountRange> parts) =>
        parts.Aggregate<CountRange, CountRange?>(null, static (sum, part) =>
            sum is null ? part : new(sum.Min + part.Min, sum.Max + part.Max)
        );

    /// <summary>Returns the range of the largest part; null if there are no parts.</summary>
    internal static CountRange? Largest(IEnumerable<CountRange> parts) =>
        parts.Aggregate<CountRange, CountRange?>(null, static (most, part) =>
            most is null
                ? part
                : new(Math.Max(most.Min, part.Min), (most.Max, part.Max) is ({ } a, { } b) ? Math.Max(a, b) : null)
        );
}
