namespace RaftLog.Client.Connections.Security;

/// <summary>The client side of one SASL exchange, independent of the Kafka protocol.</summary>
internal interface ISaslConversation
{
    string Mechanism { get; }

    /// <summary>The client's first token.</summary>
    ValueTask<byte[]> BeginAsync(CancellationToken ct);

    /// <summary>
    /// Returns the response to a broker challenge, or null if the exchange has completed successfully.
    /// </summary>
    /// <exception cref="SaslException">The broker failed verification or sent an invalid challenge.</exception>
    byte[]? EvaluateChallenge(ReadOnlySpan<byte> token);
}
