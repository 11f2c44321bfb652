namespace RaftLog.PeerProtocol;

/// <summary>The address of a broker's peer listener.</summary>
/// <param name="Host">A host name or IP address.</param>
/// <param name="Port">1 to 65,535.</param>
public sealed record PeerAddress(string Host, int Port)
{
    /// <summary>Another address of the same broker. Failed attempts alternate between both.</summary>
    public PeerAddress? Fallback { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
