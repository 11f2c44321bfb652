using System.Collections.Immutable;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// The random ids that the metadata log gains, one with each broker registration (ADR 0008). Two logs that continued
/// from the same backup can have equal terms and indexes, but they get different ids.
/// </summary>
/// <param name="Length">The number of ids since the cluster reached the format level that has them.</param>
/// <param name="Ids">The latest ids, oldest first; at most <see cref="IdsMax"/>.</param>
public sealed record Lineage(long Length, ImmutableArray<long> Ids)
{
    /// <summary>The number of ids that are retained.</summary>
    public const int IdsMax = 2048;

    /// <summary>The lineage before the first id.</summary>
    public static Lineage Empty { get; } = new(0, []);

    /// <summary>The latest id; 0 if there is none.</summary>
    public long Latest => Ids.IsEmpty ? 0 : Ids[^1];

    /// <summary>
    /// True if this lineage equals or continues the one with the given length and latest id. An id that is too old to
    /// be retained counts as a match.
    /// </summary>
    public bool Continues(long length, long latest)
    {
        var age = Length - length;
        return age >= 0 && (age >= Ids.Length || Ids[^(int)(age + 1)] == latest);
    }

    /// <summary>True if this lineage equals or continues <paramref name="earlier"/>.</summary>
    public bool Continues(Lineage earlier) => Continues(earlier.Length, earlier.Latest);

    internal Lineage Append(Lineage next) => new(next.Length, [.. Ids.Concat(next.Ids).TakeLast(IdsMax)]);
}
