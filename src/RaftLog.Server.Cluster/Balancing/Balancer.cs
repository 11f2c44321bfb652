using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.Balancing;

/// <summary>
/// Runs a <see cref="BalancerRound"/> periodically while this broker is the controller and balancing is enabled. Its
/// timers are soft state: a new controller starts them again, which can delay a repair but never hasten it.
/// </summary>
/// <param name="cluster">The metadata.</param>
/// <param name="peers">The inter-broker RPC client.</param>
/// <param name="localLoad">Returns this broker's load.</param>
/// <param name="settleTime">The time without a broker starting or stopping before balancing resumes.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The logger.</param>
internal sealed class Balancer(
    IClusterMetadata cluster,
    IPeerCalls peers,
    Func<BrokerLoad> localLoad,
    TimeSpan settleTime,
    TimeProvider time,
    ILogger logger
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The time between rounds while only disk usage can have changed.</summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan LoadTimeout = TimeSpan.FromSeconds(5);
    private static readonly BalancerStatus Starting = new(BalancerStatus.Waiting, "The first round has not run yet.");

    private Dictionary<int, (BrokerImage Broker, long Since)> _brokers = [];
    private (MetadataImage Image, int Overdue, bool IsSettled)? _lastInput;
    private long _lastRoundAt;
    private volatile BalancerStatus _status = Starting;
    private Task _loop = Task.CompletedTask;

    /// <summary>The outcome of the last round; null unless this broker is the controller. Thread-safe.</summary>
    internal BalancerStatus? Status =>
        !cluster.IsController ? null
        : BalancerSettings.Of(cluster.Configs, cluster.Image).IsEnabled ? _status
        : new(BalancerStatus.Off, "Replicas are reassigned only on request.");

    internal void Register(PeerCallDispatcher calls) =>
        calls.Register(PeerCallKind.DescribeLoad, (_, _, token) => new(Task.Run(() => localLoad().Encode(), token)));

    /// <summary>Runs the loop until <paramref name="cancellationToken"/> is cancelled.</summary>
    internal void Start(MetadataState state, CancellationToken cancellationToken) =>
        _loop = Task.Run(() => RunAsync(state, cancellationToken), CancellationToken.None);

    /// <summary>Completes when the loop has ended.</summary>
    internal Task StoppedAsync() => _loop;

    private async Task RunAsync(MetadataState state, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(Interval, time, cancellationToken);
                var (index, image) = (state.CommittedIndex, cluster.Image);
                var settings = BalancerSettings.Of(cluster.Configs, image);
                if (settings.IsEnabled && cluster.IsController)
                    await RunRoundAsync(image, settings, cancellationToken);
                else
                    (_brokers, _lastInput, _status) = ([], null, Starting);
                if (!settings.IsEnabled)
                    await state.ReachedAsync(index + 1).WaitAsync(cancellationToken);
            }
            catch (Exception e) when (e is MetadataUnavailableException or OperationCanceledException)
            {
                // Another broker is now the controller, or this broker is stopping.
            }
#pragma warning disable CA1031 // A failed round changes nothing, and must not end balancing silently.
            catch (Exception e)
#pragma warning restore CA1031
            {
                BalancerLog.RoundFailed(logger, e);
            }
        }
    }

    private async Task RunRoundAsync(
        MetadataImage image,
        BalancerSettings settings,
        CancellationToken cancellationToken
    )
    {
        // Every registration and change of fencing creates a new BrokerImage, which restarts that broker's timer.
        _brokers = image.Brokers.ToDictionary(
            static each => each.Key,
            each =>
                _brokers.TryGetValue(each.Key, out var known) && ReferenceEquals(known.Broker, each.Value)
                    ? known
                    : (each.Value, time.GetTimestamp())
        );
        var overdue = _brokers
            .Values.Where(each => each.Broker.IsFenced && time.GetElapsedTime(each.Since) >= settings.DownTimeout)
            .Select(static each => each.Broker.Id.Value)
            .ToList();
        var isSettled = _brokers.Values.All(each => time.GetElapsedTime(each.Since) >= settleTime);
        if (_lastInput == (image, overdue.Count, isSettled) && time.GetElapsedTime(_lastRoundAt) < IdleInterval)
            return;
        (_lastInput, _lastRoundAt) = ((image, overdue.Count, isSettled), time.GetTimestamp());

        var round = new BalancerRound(
            image,
            await ReadLoadsAsync(image, cancellationToken),
            overdue,
            settings.ReassignmentsMax
        )
        {
            IsSettled = isSettled,
        };
        var (status, planned) = round.Plan();
        Publish(status);
        if (planned.Count > 0)
            await ReassignAsync(image, planned, round.Lost, cancellationToken);
        if (round.PlanVoterChange() is var (lost, successor))
            await ReplaceVoterAsync(image, lost, successor, cancellationToken);
    }

    private async Task ReassignAsync(
        MetadataImage image,
        List<PlannedReassignment> planned,
        IEnumerable<int> lost,
        CancellationToken cancellationToken
    )
    {
        var rows = planned.ConvertAll(static each => new PartitionReassignment(
            each.Partition.Topic,
            each.Partition.Partition,
            [.. each.To]
        ));
        var results = await cluster.DecideAsync(machine => machine.DecideBalance(image, rows, lost), cancellationToken);
        foreach (var ((topic, partition), from, to) in planned)
        {
            if (results.Contains(new(topic, partition)))
                BalancerLog.Reassigns(logger, topic, partition, from, to);
        }
    }

    private async Task ReplaceVoterAsync(
        MetadataImage image,
        int lost,
        int successor,
        CancellationToken cancellationToken
    )
    {
        var voters = image.MetadataVoters.Remove(lost).Add(successor);
        await cluster.DecideAsync(
            machine =>
                machine.Image.Brokers == image.Brokers && machine.Image.MetadataVoters == image.MetadataVoters
                    ? machine.DecideSetMetadataVoters(voters)
                    : new([], MetadataResult.Done),
            cancellationToken
        );
        if (cluster.Image.MetadataVoters.SetEquals(voters))
            BalancerLog.VoterReplaced(logger, lost, successor);
    }

    private void Publish(BalancerStatus status)
    {
        if (status.State == BalancerStatus.Blocked && status != _status)
            BalancerLog.Blocked(logger, status.Detail);
        else if (status.State != _status.State)
            BalancerLog.StateChanged(logger, status.State, status.Detail);
        _status = status;
    }

    private async Task<Dictionary<int, BrokerLoad>> ReadLoadsAsync(
        MetadataImage image,
        CancellationToken cancellationToken
    )
    {
        using var timeout = new CancellationTokenSource(LoadTimeout, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        var calls = image
            .Brokers.Values.Where(broker => !broker.IsFenced && broker.Id != cluster.SelfId)
            .ToDictionary(static broker => broker.Id.Value, TryReadAsync);
        Dictionary<int, BrokerLoad> loads = new() { [cluster.SelfId.Value] = localLoad() };
        foreach (var (broker, call) in calls)
        {
            if (await call is { } load)
                loads[broker] = load;
        }

        cancellationToken.ThrowIfCancellationRequested();
        return loads;

        async Task<BrokerLoad?> TryReadAsync(BrokerImage broker)
        {
            try
            {
                return BrokerLoad.Decode(
                    await peers
                        .CallAsync(broker.Id, (byte)PeerCallKind.DescribeLoad, default, end.Token)
                        .ConfigureAwait(ConfigureAwaitOptions.ForceYielding)
                );
            }
            catch (Exception e) when (e is PeerCallException or MalformedMessageException or OperationCanceledException)
            {
                return null;
            }
        }
    }
}
