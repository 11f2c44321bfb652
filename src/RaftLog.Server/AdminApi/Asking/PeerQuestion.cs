using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.AdminApi.Asking;

/// <summary>Asks a broker for the API: this one as any other, so that there is one way to an answer, and never for longer than a set time.</summary>
/// <param name="kind">The call.</param>
/// <param name="answerHere">What answers it on this broker.</param>
/// <param name="self">This broker.</param>
/// <param name="peers">The others.</param>
/// <param name="time">The broker's clock.</param>
internal sealed class PeerQuestion(
    PeerCallKind kind, Func<ReadOnlyMemory<byte>, Task<ReadOnlyMemory<byte>>> answerHere, NodeId self, IPeerCalls peers, TimeProvider time)
{
    /// <summary>Has other brokers' questions answered, away from the thread that reads their connection.</summary>
    internal void Register(PeerCallDispatcher calls) => calls.Register(kind, (_, question, _) => new(Task.Run(() => answerHere(question), CancellationToken.None)));

    /// <exception cref="ApiException">There is no answer. The broker may have acted.</exception>
    internal async Task<ReadOnlyMemory<byte>> AskAsync(NodeId broker, ReadOnlyMemory<byte> question, TimeSpan patience, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(patience, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            var answer = broker == self ? Task.Run(() => answerHere(question), end.Token) : peers.CallAsync(broker, (byte)kind, question, end.Token);
            return await answer.WaitAsync(end.Token).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw ApiException.Of(ErrorCode.RequestTimedOut, $"Broker {broker} does not answer", $"nothing came within {(int)patience.TotalSeconds} s.");
        }
        catch (PeerCallException e)
        {
            var isUnknownThere = e.Message.Contains(PeerCallDispatcher.Unanswered, StringComparison.Ordinal);
            throw ApiException.Of(
                ErrorCode.BrokerNotAvailable, $"Broker {broker} does not answer", isUnknownThere ? "it is starting, or runs a release without this API." : e.Message);
        }
    }
}
