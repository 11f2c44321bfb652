using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.PeerProtocol;

namespace RaftLog.Server.Hosting.Control;

/// <summary>Makes this broker known to the controller and keeps telling it that the broker lives.</summary>
/// <param name="self">Who this broker is.</param>
/// <param name="calls">The way to the controller.</param>
/// <param name="applied">Up to where the metadata are applied here, partitions opened.</param>
/// <param name="peers">Told when nothing the controller knows is missing here; null for a broker that is alone.</param>
/// <param name="options">Times.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed class BrokerRegistration(
    PeerIdentity self, ControllerCalls calls, Func<LogIndex> applied, PeerBook? peers, SessionOptions options, TimeProvider time, ILogger logger)
{
    private BrokerImage? _broker;
    private Task _loop = Task.CompletedTask;
    private int _answer = (int)BeatAnswer.Unknown;
    private long _lastResponse = time.GetTimestamp();
    private volatile bool _isLeaving;

    /// <summary>What the controller last said of this broker.</summary>
    internal BeatAnswer Standing => (BeatAnswer)Volatile.Read(ref _answer);

    /// <summary>True when no controller has responded for longer than a failover takes. Never true for a broker without peers.</summary>
    internal bool IsControllerUnreachable => peers is not null && TimeSinceResponse >= options.ControllerTimeout;

    private TimeSpan TimeSinceResponse => time.GetElapsedTime(Volatile.Read(ref _lastResponse));

    /// <summary>Up to where the controller's metadata were committed when it had registered this broker.</summary>
    internal LogIndex RegisteredAt { get; private set; }

    /// <summary>Registers; waits for a controller for as long as it takes, and for another process of the same number to be given up.</summary>
    /// <exception cref="BrokerStartException">The cluster refuses this broker.</exception>
    internal async Task RegisterAsync(BrokerImage broker, CancellationToken cancellationToken)
    {
        _broker = broker;
        long? refusedSince = null;
        while (true)
        {
            var result = await TryRegisterAsync(cancellationToken);
            if (result.Succeeded) return;
            if (result.Error == ErrorCode.DuplicateBrokerRegistration) refusedSince ??= time.GetTimestamp();
            else if (result.Error != ErrorCode.NotController) throw Refused(result);
            if (refusedSince is { } since && time.GetElapsedTime(since) > options.DuplicatePatience) throw Refused(result);
            await Task.Delay(options.RetryInterval, time, cancellationToken);
        }
    }

    /// <summary>Tells the controller from time to time that the broker lives, until <paramref name="cancellationToken"/> ends it.</summary>
    internal void StartBeating(CancellationToken cancellationToken) => _loop = Task.Run(() => BeatAsync(cancellationToken), CancellationToken.None);

    /// <summary>Completes when the beating has ended.</summary>
    internal Task StoppedAsync() => _loop;

    /// <summary>Says that this broker is about to leave, now and with every beat that follows.</summary>
    /// <exception cref="MetadataUnavailableException">No controller heard it.</exception>
    internal Task LeaveAsync(CancellationToken cancellationToken)
    {
        _isLeaving = true;
        return BeatOnceAsync(options.AskPatience, cancellationToken);
    }

    private async Task BeatOnceAsync(TimeSpan patience, CancellationToken cancellationToken)
    {
        var beat = new BrokerBeat(self.NodeUuid, self.Incarnation, applied(), _isLeaving) { Clock = time.GetUtcNow() };
        var answer = await calls.AskAsync(PeerCallKind.BrokerHeartbeat, beat.Encode(), patience, cancellationToken);
        if (answer.Answer.IsEmpty) throw new MetadataUnavailableException(ErrorCode.UnknownServerError);
        Volatile.Write(ref _lastResponse, time.GetTimestamp());
        Volatile.Write(ref _answer, answer.Answer.Span[0]);
        if (applied() >= answer.Index) peers?.ForgetHeard();
    }

    private async Task BeatAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                await BeatOnceAsync(options.BeatInterval * 2, cancellationToken);
                if (Standing == BeatAnswer.Unknown && !_isLeaving) await RegisterAgainAsync(cancellationToken);

                // Until the broker is in use, report again at once: it may be up to date by now.
                await Task.Delay(Standing == BeatAnswer.Active || _isLeaving ? options.BeatInterval : options.RetryInterval, time, cancellationToken);
            }
            catch (MetadataUnavailableException e)
            {
                // An ordinary failover is shorter than a session.
                if (TimeSinceResponse >= options.Timeout) Log.NoController(logger, e.Error);
                await Pause(cancellationToken);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    private async Task RegisterAgainAsync(CancellationToken cancellationToken)
    {
        var result = await TryRegisterAsync(cancellationToken);
        if (result.Succeeded) return;
        Log.RegistrationRefused(logger, result.Error, result.Message ?? "");
    }

    private async Task<MetadataResult> TryRegisterAsync(CancellationToken cancellationToken)
    {
        try
        {
            var request = new RegistrationRequest(self.Incarnation, _broker!).Encode(); // set before anything is registered
            var answer = await calls.AskAsync(PeerCallKind.RegisterBroker, request, options.AskPatience, cancellationToken);
            Volatile.Write(ref _lastResponse, time.GetTimestamp());
            var result = ResultCodec.Decode(answer.Answer);
            if (result.Succeeded) RegisteredAt = answer.Index;
            if (result.Error == ErrorCode.DuplicateBrokerRegistration) Log.RegistrationRefused(logger, result.Error, result.Message ?? "");
            return result;
        }
        catch (MetadataUnavailableException e)
        {
            Log.NoController(logger, e.Error);
            return new MetadataResult(ErrorCode.NotController, e.Message);
        }
    }

    private async Task Pause(CancellationToken cancellationToken)
    {
        try
        {
            await Task.Delay(options.RetryInterval, time, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // The loop's condition ends it.
        }
    }

    private BrokerStartException Refused(MetadataResult result) => new(
        result.Error == ErrorCode.DuplicateBrokerRegistration
            ? $"Broker {self.Node} is live elsewhere: {result.Message} Give this broker another node.id, or stop the other one."
            : $"The cluster refused this broker: {result.Message ?? result.Error.ToString()}");
}

/// <summary>Times of brokers' sessions with the controller.</summary>
internal sealed record SessionOptions
{
    /// <summary>Silence after which the controller fences a broker: several lost beats, and longer than any pause that heals by itself.</summary>
    internal TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(6);

    /// <summary>Time without a controller's response after which a broker treats its metadata as stale.</summary>
    internal TimeSpan ControllerTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How often a broker that is in use says that it lives.</summary>
    internal TimeSpan BeatInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How soon something is tried again.</summary>
    internal TimeSpan RetryInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>How long one question to the controller may take, all attempts included.</summary>
    internal TimeSpan AskPatience { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a start waits for the other broker of its number to be given up; longer than <see cref="Timeout"/>.</summary>
    internal TimeSpan DuplicatePatience { get; init; } = TimeSpan.FromSeconds(12);
}
