using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace RaftLog.Primitives;

/// <summary>
/// Assertions about internal state that fail only if RaftLog has a bug. They stay enabled in Release builds, where a
/// failure stops the affected Raft group. Bytes from a socket or a disk are validated, never asserted.
/// </summary>
public static class Invariant
{
    /// <summary>Throws <see cref="InvariantBrokenException"/> when <paramref name="condition"/> is false.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Check(
        [DoesNotReturnIf(false)] bool condition,
        [CallerArgumentExpression(nameof(condition))] string? claim = null
    )
    {
        if (!condition)
            ThrowBroken(claim);
    }

    [DoesNotReturn]
    private static void ThrowBroken(string? claim) => throw new InvariantBrokenException($"Broken invariant: {claim}");
}
