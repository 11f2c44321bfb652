using System.Text;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Server.Cluster.Controller;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Cluster.Node;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Cluster.Health;

/// <summary>
/// Decides whether this broker may stop (ADR 0046). An isolated broker always may. Any other broker must pass the
/// <see cref="RestartCheck"/>, be able to rejoin its peers, and leave the clients to peers that are ready. Thread-safe.
/// </summary>
internal sealed class RestartPermission(BrokerNode node, ClusterMember member, IBrokerHealth health)
{
    private static readonly TimeSpan PeerTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Limits the handshakes that unauthenticated probes can cause.</summary>
    private static readonly TimeSpan HandshakesMaxAge = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private (Task<string?[]> Problems, long StartedAt)? _handshakes;

    private bool IsIsolated => !IsolationCheck.Run(node, member).IsPassed;

    /// <summary>The other brokers that count as running. The restart check accounts for the fenced ones.</summary>
    private IEnumerable<BrokerImage> Peers =>
        member.Metadata.Image.Brokers.Values.Where(broker => broker.Id != member.Metadata.SelfId && !broker.IsFenced);

    internal void Register(PeerCallDispatcher dispatcher) =>
        dispatcher.Register(PeerCallKind.DescribeReadiness, (_, _, _) =>
            ValueTask.FromResult<ReadOnlyMemory<byte>>(Encoding.UTF8.GetBytes(health.ReasonNotReady() ?? ""))
        );

    /// <summary>Returns the reasons against a restart that this broker knows without a request.</summary>
    internal IReadOnlyList<string> LocalReasons() => IsIsolated ? [] : new RestartCheck(node, member).Reasons();

    /// <inheritdoc cref="IRestartPermission.CheckAsync"/>
    internal Task<IReadOnlyList<string>> CheckAsync() => CheckAsync(HandshakesMaxAge);

    /// <inheritdoc cref="IRestartPermission.AcquireLeaseAsync"/>
    internal async Task<IReadOnlyList<string>> AcquireLeaseAsync(CancellationToken cancellationToken)
    {
        // The first check keeps a broker that cannot stop from blocking the others.
        var reasons = await CheckAsync(handshakesMaxAge: TimeSpan.Zero);
        if (reasons.Count > 0 || node.IsStandalone || IsIsolated)
            return reasons;
        if (await RequestLeaseAsync(cancellationToken) is { } refusal)
            return [refusal];

        // The previous holder may have stopped and returned since the first check.
        return await CheckAsync();
    }

    private async Task<IReadOnlyList<string>> CheckAsync(TimeSpan handshakesMaxAge)
    {
        if (IsIsolated)
            return [];
        if (LocalReasons() is [_, ..] local)
            return local;
        var handshakes = HandshakeProblemsAsync(handshakesMaxAge);

        // A broker that is not ready gets no new clients. It must not wait for peers with the same fault, such as a
        // wrong JWKS URL, because only their restarts can fix that.
        var readiness = health.ReasonNotReady() is null ? await Task.WhenAll(Peers.Select(ReadinessProblemAsync)) : [];
        return [.. readiness.Concat(await handshakes).OfType<string>().Distinct()];
    }

    private async Task<string?> RequestLeaseAsync(CancellationToken cancellationToken)
    {
        try
        {
            var response = await member.Metadata.CallControllerAsync(
                PeerCallKind.AcquireRestartLease,
                default,
                cancellationToken
            );
            return ResultCodec.Decode(response.Bytes).Message;
        }
        catch (MetadataUnavailableException e)
        {
            return $"the controller did not grant the restart lease ({e.Error})";
        }
    }

    private Task<string?> ReadinessProblemAsync(BrokerImage peer) =>
        QueryAsync(peer, async timeout =>
            await node.PeerCalls.CallAsync(peer.Id, (byte)PeerCallKind.DescribeReadiness, default, timeout)
                is { IsEmpty: false } reason
                ? $"broker {peer.Id} is not ready: {Encoding.UTF8.GetString(reason.Span)}"
                : null
        );

    private Task<string?[]> HandshakeProblemsAsync(TimeSpan maxAge)
    {
        if (node.Network is not { } network)
            return Task.FromResult<string?[]>([]);
        lock (_lock)
        {
            if (_handshakes is not { } last || node.Time.GetElapsedTime(last.StartedAt) >= maxAge)
            {
                var problems = Peers.Select(peer =>
                    QueryAsync(peer, timeout => network.CheckRejoinAsync(peer.Id, timeout))
                );
                _handshakes = (Task.WhenAll(problems), node.Time.GetTimestamp());
            }

            return _handshakes.Value.Problems;
        }
    }

    private async Task<string?> QueryAsync(BrokerImage peer, Func<CancellationToken, Task<string?>> query)
    {
        using var timeout = new CancellationTokenSource(PeerTimeout, node.Time);
        try
        {
            return await query(timeout.Token);
        }
        catch (Exception e) when (e is PeerCallException or OperationCanceledException)
        {
            return $"broker {peer.Id} did not respond";
        }
    }
}
