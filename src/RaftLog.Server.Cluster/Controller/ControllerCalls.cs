using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>
/// The controller RPC client. Locates the controller and retries across failovers until a timeout. Thread-safe.
/// </summary>
/// <remarks>
/// A member of the metadata group learns the leader from its replica; a non-member queries the other brokers. A request
/// is resent if its connection breaks, so it may execute twice. The controller's decisions tolerate duplicates. The
/// result shows whether the request was resent, for callers that need to know.
/// </remarks>
internal sealed class ControllerCalls(
    PeerIdentity self,
    StateMachineReplica group,
    PeerCallDispatcher dispatcher,
    IPeerCalls peers,
    PeerDirectory? directory,
    TimeProvider time,
    ILogger logger
)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan DiscoveryTimeout = TimeSpan.FromSeconds(1);

    // The controller's id as reported by another broker. The leader known to the local metadata replica is preferred,
    // unless a call to that leader has failed. This fallback is needed because a replica that was removed from the
    // metadata group never learns of later leaders.
    private int _hint = NodeId.None.Value;
    private int _lastFailedController = NodeId.None.Value;

    /// <summary>
    /// Runs before a registration is sent to another broker. Returns false to prevent registering with a controller
    /// whose metadata has diverged from this broker's (ADR 0008, ADR 0030).
    /// </summary>
    internal required Func<NodeId, CancellationToken, Task<bool>> MayRegisterWith { get; init; }

    /// <summary>Registers the handlers that let other brokers find the controller.</summary>
    internal void Register(MetadataState metadata, UpgradeConsents upgrade)
    {
        dispatcher.Register(PeerCallKind.FindController, (_, _, _) =>
            ValueTask.FromResult(Envelope(metadata, ErrorCode.None, default))
        );
        dispatcher.Register(PeerCallKind.ListBrokers, (_, _, _) =>
            ValueTask.FromResult(RegisteredBrokersCodec.Encode(metadata.LoggedBrokers))
        );
        dispatcher.ControllerEnvelope = (kind, call) =>
            async (from, request, cancellationToken) =>
            {
                if (!group.Status.CanServe || !upgrade.Admits(kind, from))
                    return Envelope(metadata, ErrorCode.NotController, default);
                try
                {
                    var response = await call(from, request, cancellationToken);
                    return Envelope(metadata, ErrorCode.None, response);
                }
                catch (MetadataUnavailableException e)
                {
                    return Envelope(metadata, e.Error, default);
                }
            };
    }

    /// <summary>
    /// Calls the controller, with <paramref name="timeout"/> as the timeout. Does not wait for the local metadata to
    /// catch up.
    /// </summary>
    /// <exception cref="MetadataUnavailableException">
    /// No controller responded in time, or the decision failed.
    /// </exception>
    internal async Task<ControllerEnvelope> CallAsync(
        PeerCallKind kind,
        ReadOnlyMemory<byte> request,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        var started = time.GetTimestamp();
        var delay = RetryDelay;
        var isRetried = false;
        while (true)
        {
            var controller = await FindAsync(cancellationToken);
            if (!controller.IsNone)
            {
                var mayCall =
                    kind != PeerCallKind.RegisterBroker
                    || controller == self.Node
                    || await MayRegisterWith(controller, cancellationToken);
                if (
                    mayCall
                    && await TryCallAsync(controller, kind, request, started, timeout, cancellationToken)
                        is { } response
                )
                {
                    if (response.Error != ErrorCode.NotController)
                        Volatile.Write(ref _lastFailedController, NodeId.None.Value);
                    if (response.Error == ErrorCode.None)
                        return response with { IsRetried = isRetried };
                    if (response.Error != ErrorCode.NotController)
                        throw new MetadataUnavailableException(response.Error);
                    Volatile.Write(ref _hint, response.Controller.Value);
                }

                Volatile.Write(ref _lastFailedController, controller.Value);

                // Even a deposed controller may have executed the request: its successor can commit the entries it
                // appended.
                isRetried = true;
            }

            if (time.GetElapsedTime(started) >= timeout)
                throw new MetadataUnavailableException(ErrorCode.NotController);
            await Task.Delay(delay, time, cancellationToken);
            delay = delay * 2 < RetryDelayMax ? delay * 2 : RetryDelayMax;
        }
    }

    private async Task<NodeId> FindAsync(CancellationToken cancellationToken)
    {
        if (KnownLeader() is { IsNone: false } leader)
            return leader;
        var hint = new NodeId(Interlocked.Exchange(ref _hint, NodeId.None.Value));
        if (!hint.IsNone)
            return hint;
        var lookups = (directory?.Others ?? [])
            .Select(other => QueryControllerAsync(other, cancellationToken))
            .ToList();
        var found = NodeId.None;
        while (lookups.Count > 0 && found.IsNone)
        {
            var done = await Task.WhenAny(lookups);
            lookups.Remove(done);
            found = await done;
        }

        // If no other broker knows a newer controller, or there is no other broker, use what the local replica knows.
        return found.IsNone ? group.Status.Leader : found;
    }

    private async Task<NodeId> QueryControllerAsync(NodeId other, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(DiscoveryTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            await DiscoverBrokersAsync(other, either.Token);
            return ControllerEnvelope
                .Decode(await peers.CallAsync(other, (byte)PeerCallKind.FindController, default, either.Token))
                .Controller;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return NodeId.None;
        }
        catch (Exception e) when (e is PeerCallException or MalformedMessageException)
        {
            return NodeId.None;
        }
    }

    /// <summary>
    /// Learns broker addresses from a peer. A non-seed broker may lead the metadata group, or need this broker's vote,
    /// and its address is only in the metadata. Without that address, this broker could never reach the non-seed broker
    /// to get the metadata.
    /// </summary>
    private async Task DiscoverBrokersAsync(NodeId other, CancellationToken cancellationToken)
    {
        try
        {
            directory?.AddDiscovered(
                RegisteredBrokersCodec.Decode(
                    await peers.CallAsync(other, (byte)PeerCallKind.ListBrokers, default, cancellationToken)
                )
            );
        }
        catch (Exception e) when (e is PeerCallException or MetadataFormatException)
        {
            // The peer is down or still starting. Another peer may have the list.
        }
    }

    private async Task<ControllerEnvelope?> TryCallAsync(
        NodeId controller,
        PeerCallKind kind,
        ReadOnlyMemory<byte> request,
        long started,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            var call =
                controller == self.Node
                    ? dispatcher.HandleAsync(self, (byte)kind, request, abandon.Token).AsTask()
                    : peers.CallAsync(controller, (byte)kind, request, abandon.Token);
            while (await Task.WhenAny(call, Task.Delay(PollInterval, time, abandon.Token)) != call)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var isTimedOut = time.GetElapsedTime(started) >= timeout;
                if (!isTimedOut && !HasControllerChanged(controller))
                    continue;
                await abandon.CancelAsync();
                _ = call.ContinueWith(
                    static t => t.Exception,
                    CancellationToken.None,
                    TaskContinuationOptions.OnlyOnFaulted,
                    TaskScheduler.Default
                );
                if (isTimedOut)
                    throw new MetadataUnavailableException(ErrorCode.RequestTimedOut);
                return null;
            }

            await abandon.CancelAsync(); // The call is complete; this cancels the pending polling timer.
            return ControllerEnvelope.Decode(await call);
        }
        catch (Exception e) when (e is PeerCallException or MalformedMessageException)
        {
            ControllerLog.ControllerNotReached(logger, controller.Value, kind, e.Message);
            return null;
        }
    }

    /// <summary>
    /// True if there is a new controller. A paused or isolated controller never responds, so the call must go to its
    /// successor.
    /// </summary>
    private bool HasControllerChanged(NodeId called) => KnownLeader() is { IsNone: false } leader && leader != called;

    private NodeId KnownLeader() =>
        group.Status.Leader is var leader && leader.Value != Volatile.Read(ref _lastFailedController)
            ? leader
            : NodeId.None;

    private ReadOnlyMemory<byte> Envelope(MetadataState metadata, ErrorCode error, ReadOnlyMemory<byte> response) =>
        new ControllerEnvelope(error, group.Status.Leader, metadata.CommittedIndex, response).Encode();
}
