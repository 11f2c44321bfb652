using System.Buffers.Binary;
using System.Collections.Immutable;

namespace RaftLog.Coordination.Metadata;

/// <summary>The offset below which a <see cref="Branch"/> has the same records as another.</summary>
/// <param name="Branch">The other branch's id.</param>
/// <param name="SharedEnd">A lower bound, so that an error repeats records and never skips them.</param>
public readonly record struct BranchPoint(Guid Branch, long SharedEnd);

/// <summary>
/// One history of a partition, in which each offset has one record (ADR 0044). A restore or an unclean election starts
/// a new branch, which can have other records at offsets that were used before.
/// </summary>
/// <param name="Id">The topic id for a topic's first branch; never reused.</param>
/// <param name="Start">The first offset that a restore has brought back.</param>
/// <param name="Points">The known other branches, newest first.</param>
/// <param name="UnknownSharedEnd">The shared end for every branch that <paramref name="Points"/> lacks.</param>
public sealed record Branch(Guid Id, long Start, ImmutableArray<BranchPoint> Points, long UnknownSharedEnd)
{
    /// <summary>Coordinators move their offsets to each new branch, so old points are rarely needed.</summary>
    private const int PointsMax = 16;

    /// <summary>
    /// True for a restored partition. It also succeeds every deleted topic of its name, whose groups then start at its
    /// first record instead of following <c>auto.offset.reset</c>.
    /// </summary>
    public bool SucceedsAll => UnknownSharedEnd == 0;

    /// <summary>
    /// The last leader epoch and the end of an elected log whose tail was not known to be committed. A consumer that
    /// has read a record of that epoch proves that the log is shared up to that record.
    /// </summary>
    public (int LeaderEpoch, long End)? Tail { get; init; }

    /// <summary>A number that stands for the id. A sum over partitions changes when one of them branches.</summary>
    public long Checksum => BinaryPrimitives.ReadInt64LittleEndian(Id.ToByteArray());

    /// <summary>Returns the branch of a partition that was neither restored nor elected uncleanly.</summary>
    public static Branch First(Guid topicId) => new(topicId, 0, [], long.MaxValue);

    /// <summary>
    /// Returns the position from which a consumer that had reached <paramref name="position"/> on another branch reads
    /// every record of this branch that it has not read.
    /// </summary>
    public long Resolve(Guid branch, long position, int leaderEpoch = -1) =>
        branch == Id || position < 0
            ? position
            : Math.Max(Start, Math.Min(position, TailEndFor(branch, leaderEpoch) ?? SharedEndWith(branch)));

    /// <summary>Returns the offset below which this branch and another have the same records.</summary>
    public long SharedEndWith(Guid branch) => Find(branch) ?? UnknownSharedEnd;

    /// <summary>True for this branch and for those that it has succeeded.</summary>
    public bool Knows(Guid branch) => Find(branch) is not null;

    /// <summary>Returns a new branch that keeps this branch's records below an offset.</summary>
    public Branch Fork(Guid id, long sharedEnd) =>
        new(id, Start, [.. PointsBelow(sharedEnd).Take(PointsMax)], Math.Min(UnknownSharedEnd, sharedEnd));

    /// <summary>Returns this branch as the successor of a partition that it replaces, related or not.</summary>
    public Branch Replacing(Branch other)
    {
        // Two branches share at least what each of them shares with a third.
        var shared = other.PointsBelow(long.MaxValue).Max(point => Math.Min(point.SharedEnd, Find(point.Branch) ?? 0));

        // An offset that names an earlier branch may come from a consumer that has read the replaced one meanwhile.
        var points = other.PointsBelow(shared).Concat(Points).DistinctBy(static point => point.Branch);
        return this with { Points = [.. points.Take(PointsMax)] };
    }

    /// <inheritdoc/>
    public bool Equals(Branch? other) =>
        other is not null
        && (Id, Start, UnknownSharedEnd) == (other.Id, other.Start, other.UnknownSharedEnd)
        && Tail == other.Tail
        && Points.SequenceEqual(other.Points);

    /// <inheritdoc/>
    public override int GetHashCode() => Id.GetHashCode();

    private IEnumerable<BranchPoint> PointsBelow(long end) =>
        Points.Select(point => point with { SharedEnd = Math.Min(point.SharedEnd, end) }).Prepend(new(Id, end));

    private long? TailEndFor(Guid branch, int leaderEpoch) =>
        Tail is { } tail && tail.LeaderEpoch == leaderEpoch && Points is [var parent, ..] && parent.Branch == branch
            ? tail.End
            : null;

    private long? Find(Guid branch)
    {
        foreach (var point in Points)
        {
            if (point.Branch == branch)
                return point.SharedEnd;
        }

        return branch == Id ? long.MaxValue : null;
    }
}
