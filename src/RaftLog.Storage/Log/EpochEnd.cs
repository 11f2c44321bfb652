using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <summary>The result of an OffsetForLeaderEpoch lookup (KIP-101, KIP-279).</summary>
/// <param name="Term">
/// The requested epoch, or the largest known epoch below it; <see cref="Term.None"/> if unknown.
/// </param>
/// <param name="EndOffset">Exclusive end of that epoch; -1 when unknown.</param>
public readonly record struct EpochEnd(Term Term, Offset EndOffset)
{
    /// <summary>The result for an unknown epoch, such as one newer than any in the log.</summary>
    public static readonly EpochEnd Unknown = new(Term.None, new Offset(-1));
}
