using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication;
using RaftLog.Server.Cluster;
using RaftLog.PeerProtocol;

namespace RaftLog.Server.Hosting.Control;

/// <summary>
/// Asks the controller, wherever it is: finds it, follows it when it moves, and gives up after a while. Any thread.
/// </summary>
/// <remarks>
/// A broker that the metadata group has taken in knows the group's leader by itself; one that has not, asks the others. A request whose
/// connection breaks is sent again, so it may be carried out twice: the controller's decisions allow for that, and callers that cannot are told that
/// it was sent again.
/// </remarks>
internal sealed class ControllerCalls(
    PeerIdentity self, StateMachineReplica group, PeerCallDispatcher dispatcher, IPeerCalls peers, PeerBook? book, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan GlanceInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan FindMax = TimeSpan.FromSeconds(1);

    // The controller that another broker named. What the local replica knows goes first, unless that leads nowhere: a member that was removed hears
    // of no later leader.
    private int _hint = NodeId.None.Value;
    private int _unhelpful = NodeId.None.Value;

    /// <summary>Runs before a registration is sent to another broker, so that no broker registers with the controller of another metadata history (ADR 0030).</summary>
    internal required Func<NodeId, CancellationToken, Task> BeforeRegistering { get; init; }

    /// <summary>Answers other brokers that look for the controller.</summary>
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

    /// <summary>Asks, for at most <paramref name="patience"/>. Does not wait for this broker's metadata to follow.</summary>
    /// <exception cref="MetadataUnavailableException">No controller in time, or it could not decide.</exception>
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

                // A deposed controller may have carried the request out, too: its successor commits what it had appended.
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
    /// A broker that is no seed may lead the metadata, or need this one's vote to do so. It is in the metadata, which this broker may lack: then it can neither
    /// ask that broker nor answer it, and would lack them for ever.
    /// </summary>
    private async Task LearnAsync(NodeId other, CancellationToken cancellationToken)
    {
        try
        {
            book?.Hear(RegisteredBrokersCodec.Decode(await peers.CallAsync(other, (byte)PeerCallKind.ListBrokers, default, cancellationToken)));
        }
        catch (Exception e) when (e is PeerCallException or MetadataFormatException)
        {
            // It is of an earlier release, or gone: another one may know.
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

            await abandon.CancelAsync(); // Not for the call, which is over, but for the timer of the last glance.
            return ControllerEnvelope.Decode(await call);
        }
        catch (Exception e) when (e is PeerCallException or MalformedMessageException)
        {
            Log.ControllerNotReached(logger, controller.Value, kind, e.Message);
            return null;
        }
    }

    /// <summary>A controller that was paused or cut off never answers; its successor will.</summary>
    private bool HasMoved(NodeId asked) => KnownLeader() is { IsNone: false } leader && leader != asked;

    private NodeId KnownLeader() => group.Status.Leader is var leader && leader.Value != Volatile.Read(ref _unhelpful) ? leader : NodeId.None;

    private ReadOnlyMemory<byte> Envelope(MetadataState metadata, ErrorCode error, ReadOnlyMemory<byte> answer) =>
        new ControllerEnvelope(error, group.Status.Leader, metadata.CommittedIndex, answer).Encode();
}
