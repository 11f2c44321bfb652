using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication;
using RaftLog.Server.Cluster;
using RaftLog.PeerProtocol;

namespace RaftLog.Server.Hosting.Control;

/// <summary>The controller RPC client. Locates the controller and retries across failovers until a timeout. Thread-safe.</summary>
/// <remarks>
/// A member of the metadata group learns the leader from its replica; a non-member queries the other brokers. A request is resent if its connection
/// breaks, so it may execute twice. The controller's decisions tolerate that, and the result flags the retry for callers that do not.
/// </remarks>
internal sealed class ControllerCalls(
    PeerIdentity self, StateMachineReplica group, PeerCallDispatcher dispatcher, IPeerCalls peers, PeerDirectory? book, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan GlanceInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan FindMax = TimeSpan.FromSeconds(1);

    // The controller that another broker reported. The local replica's leader takes precedence unless calling it failed, because a removed member
    // never learns of later leaders.
    private int _hint = NodeId.None.Value;
    private int _unhelpful = NodeId.None.Value;

    /// <summary>Runs before a registration is sent to another broker, so that no broker registers with the controller of another metadata history (ADR 0030).</summary>
    internal required Func<NodeId, CancellationToken, Task> BeforeRegistering { get; init; }

    /// <summary>Registers the handlers that let other brokers find the controller.</summary>
    internal void Register(MetadataState metadata)
    {
        dispatcher.Register(PeerCallKind.FindController, (_, _, _) => ValueTask.FromResult(Envelope(metadata, ErrorCode.None, default)));
        dispatcher.Register(PeerCallKind.ListBrokers, (_, _, _) => ValueTask.FromResult(RegisteredBrokersCodec.Encode(metadata.Committed.Brokers.Values)));
        dispatcher.ControllerEnvelope = call => async (from, request, cancellationToken) =>
        {
            if (!group.Status.CanServe) return Envelope(metadata, ErrorCode.NotController, default);
            try
            {
                var answer = await call(from, request, cancellationToken);
                return Envelope(metadata, ErrorCode.None, answer);
            }
            catch (MetadataUnavailableException e)
            {
                return Envelope(metadata, e.Error, default);
            }
        };
    }

    /// <summary>Calls the controller, with <paramref name="patience"/> as the timeout. Does not wait for the local metadata to catch up.</summary>
    /// <exception cref="MetadataUnavailableException">No controller responded in time, or the decision failed.</exception>
    internal async Task<ControllerEnvelope> AskAsync(
        PeerCallKind kind, ReadOnlyMemory<byte> request, TimeSpan patience, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        var delay = RetryDelay;
        var isRepeated = false;
        while (true)
        {
            var controller = await FindAsync(cancellationToken);
            if (!controller.IsNone)
            {
                if (kind == PeerCallKind.RegisterBroker && controller != self.Node) await BeforeRegistering(controller, cancellationToken);
                if (await TryAskAsync(controller, kind, request, started, patience, cancellationToken) is { } answer)
                {
                    if (answer.Error != ErrorCode.NotController) Volatile.Write(ref _unhelpful, NodeId.None.Value);
                    if (answer.Error == ErrorCode.None) return answer with { IsRepeated = isRepeated };
                    if (answer.Error != ErrorCode.NotController) throw new MetadataUnavailableException(answer.Error);
                    Volatile.Write(ref _hint, answer.Controller.Value);
                }

                Volatile.Write(ref _unhelpful, controller.Value);

                // Even a deposed controller may have executed the request: its successor can commit the entries it appended.
                isRepeated = true;
            }

            if (time.GetElapsedTime(started) >= patience) throw new MetadataUnavailableException(ErrorCode.NotController);
            await Task.Delay(delay, time, cancellationToken);
            delay = delay * 2 < RetryDelayMax ? delay * 2 : RetryDelayMax;
        }
    }

    private async Task<NodeId> FindAsync(CancellationToken cancellationToken)
    {
        if (KnownLeader() is { IsNone: false } leader) return leader;
        var hint = new NodeId(Interlocked.Exchange(ref _hint, NodeId.None.Value));
        if (!hint.IsNone) return hint;
        var looks = (book?.Others ?? []).Select(other => LookAsync(other, cancellationToken)).ToList();
        var found = NodeId.None;
        while (looks.Count > 0 && found.IsNone)
        {
            var done = await Task.WhenAny(looks);
            looks.Remove(done);
            found = await done;
        }

        // If no other broker knows a newer controller, or there is no other broker, use what the local replica knows.
        return found.IsNone ? group.Status.Leader : found;
    }

    private async Task<NodeId> LookAsync(NodeId other, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(FindMax, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            await LearnAsync(other, either.Token);
            return ControllerEnvelope.Decode(await peers.CallAsync(other, (byte)PeerCallKind.FindController, default, either.Token)).Controller;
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
    /// Learns broker addresses from a peer. A non-seed broker may lead the metadata group, or need this broker's vote, and its address is only in the
    /// metadata. Without that address, this broker could never reach it to get the metadata.
    /// </summary>
    private async Task LearnAsync(NodeId other, CancellationToken cancellationToken)
    {
        try
        {
            book?.Hear(RegisteredBrokersCodec.Decode(await peers.CallAsync(other, (byte)PeerCallKind.ListBrokers, default, cancellationToken)));
        }
        catch (Exception e) when (e is PeerCallException or MetadataFormatException)
        {
            // The peer is down or runs an earlier release. Another peer may have the list.
        }
    }

    private async Task<ControllerEnvelope?> TryAskAsync(
        NodeId controller, PeerCallKind kind, ReadOnlyMemory<byte> request, long started, TimeSpan patience, CancellationToken cancellationToken)
    {
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            var call = controller == self.Node
                ? dispatcher.HandleAsync(self, (byte)kind, request, abandon.Token).AsTask()
                : peers.CallAsync(controller, (byte)kind, request, abandon.Token);
            while (await Task.WhenAny(call, Task.Delay(GlanceInterval, time, abandon.Token)) != call)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var isLate = time.GetElapsedTime(started) >= patience;
                if (!isLate && !HasMoved(controller)) continue;
                await abandon.CancelAsync();
                _ = call.ContinueWith(static t => t.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
                if (isLate) throw new MetadataUnavailableException(ErrorCode.RequestTimedOut);
                return null;
            }

            await abandon.CancelAsync(); // The call is complete; this cancels the pending polling timer.
            return ControllerEnvelope.Decode(await call);
        }
        catch (Exception e) when (e is PeerCallException or MalformedMessageException)
        {
            Log.ControllerNotReached(logger, controller.Value, kind, e.Message);
            return null;
        }
    }

    /// <summary>True if there is a new controller. A paused or isolated controller never responds, so the call must go to its successor.</summary>
    private bool HasMoved(NodeId asked) => KnownLeader() is { IsNone: false } leader && leader != asked;

    private NodeId KnownLeader() => group.Status.Leader is var leader && leader.Value != Volatile.Read(ref _unhelpful) ? leader : NodeId.None;

    private ReadOnlyMemory<byte> Envelope(MetadataState metadata, ErrorCode error, ReadOnlyMemory<byte> answer) =>
        new ControllerEnvelope(error, group.Status.Leader, metadata.CommittedIndex, answer).Encode();
}
