namespace RaftLog.PeerProtocol;

/// <summary>
/// An inclusive range of peer protocol versions. Two brokers use the highest version that both support.
/// </summary>
/// <param name="Min">The oldest, at least 1.</param>
public readonly record struct PeerVersionRange(ushort Min, ushort Max)
{
    /// <summary>The versions that this build supports. The previous release has the oldest of them.</summary>
    public static readonly PeerVersionRange Supported = new(2, 2);

    /// <summary>
    /// Returns the highest version in both this range and <paramref name="other"/>; 0 if there is none.
    /// </summary>
    public ushort Negotiate(PeerVersionRange other)
    {
        var highest = Math.Min(Max, other.Max);
        return highest >= Min && highest >= other.Min ? highest : (ushort)0;
    }

    /// <inheritdoc/>
    public override string ToString() => Min == Max ? $"{Min}" : $"{Min} to {Max}";
}
