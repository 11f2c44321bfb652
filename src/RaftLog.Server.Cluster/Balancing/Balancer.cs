using Microsoft.Extensions.Logging;
using RaftLog.Admin.Planning;
using RaftLog.Admin.Status;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.Balancing;

/// <summary>
/// Runs a <see cref="BalancerRound"/> periodically while this broker is the controller and balancing is enabled. Its
/// timers are soft state: a new controller starts them again, which can delay a repair but never hasten it.
/// </summary>
/// <param name="peers">The inter-broker RPC client.</param>
/// <param name="localLoad">Returns this broker's load.</param>
/// <param name="settleTime">The time that a broker must run without a restart before it counts as stable.</param>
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

    private readonly long _startedAt = time.GetTimestamp();
    private Dictionary<int, (BrokerImage Broker, long Since)> _brokers = [];
    private (MetadataImage Image, int Overdue)? _lastInput;
    private long _lastRoundAt;
    private volatile BalancerStatus _status = Starting;
    private Task _loop = Task.CompletedTask;

    /// <summary>The outcome of the last round; null unless this broker is the controller. Thread-safe.</summary>
    internal BalancerStatus? Status =>
        !cluster.IsController ? null
        : BalancerSettings.Of(cluster.Configs, cluster.Image).IsEnabled ? _status
        : new(BalancerStatus.Off, "Replicas are reassigned only on request.");

    /// <summary>True until this broker is stable. Thread-safe.</summary>
    internal bool HasJustStarted => time.GetElapsedTime(_startedAt) < settleTime;

    internal void Register(PeerCallDispatcher calls) =>
        calls.Register(PeerCallKind.DescribeLoad, (_, _, token) => new(Task.Run(() => LocalLoad().Encode(), token)));

    internal void Start(MetadataState state, CancellationToken cancellationToken) =>
        _loop = Task.Run(() => RunAsync(state, cancellationToken), CancellationToken.None);

    internal Task StoppedAsync() => _loop;

    private BrokerLoad LocalLoad() => localLoad() with { Uptime = time.GetElapsedTime(_startedAt) };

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
        // A change of a broker's registration or fencing creates a new BrokerImage, which restarts that broker's timer.
        // A quick restart changes neither, and shows only in the broker's uptime.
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
        if (_lastInput == (image, overdue.Count) && time.GetElapsedTime(_lastRoundAt) < IdleInterval)
            return;
        var loads = await ReadLoadsAsync(image, cancellationToken);
        var unstable = _brokers
            .Where(each =>
                time.GetElapsedTime(each.Value.Since) < settleTime
                || loads.GetValueOrDefault(each.Key)?.Uptime < settleTime
            )
            .Select(static each => each.Key)
            .ToHashSet();

        // A broker becomes stable without a change of the metadata, so the next round must not be skipped.
        (_lastInput, _lastRoundAt) = (unstable.Count == 0 ? (image, overdue.Count) : null, time.GetTimestamp());

        var round = new BalancerRound(image, loads, overdue, settings.ReassignmentsMax) { Unstable = unstable };
        var (status, planned) = round.Plan();
        Publish(status);
        if (planned.Count > 0)
            await ReassignAsync(image, planned, cancellationToken);
        if (round.PlanVoterChange() is var (leaving, successor))
            await ReplaceVoterAsync(image, leaving, successor, round.Lost.Contains(leaving), cancellationToken);
    }

    private async Task ReassignAsync(
        MetadataImage image,
        List<PlannedReassignment> planned,
        CancellationToken cancellationToken
    )
    {
        var rows = planned.ConvertAll(static each => each.ToRow());
        var results = await cluster.DecideAsync(machine => machine.DecideBalance(image, rows), cancellationToken);
        foreach (var each in planned)
        {
            var (topic, partition) = each.Partition;
            if (!results.Contains(new(topic, partition)))
                continue;
            if (!each.From.SequenceEqual(each.To))
                BalancerLog.Reassigns(
                    logger,
                    topic,
                    partition,
                    string.Join(", ", each.From),
                    string.Join(", ", each.To)
                );
            if (each is { ChangesWitness: true, Witness: { } witness })
                BalancerLog.ReassignsWitness(logger, topic, partition, witness);
        }
    }

    private async Task ReplaceVoterAsync(
        MetadataImage image,
        int leaving,
        int successor,
        bool isLost,
        CancellationToken cancellationToken
    )
    {
        var voters = image.MetadataVoters.Remove(leaving).Add(successor);
        await cluster.DecideAsync(
            machine =>
                machine.Image.Brokers == image.Brokers && machine.Image.MetadataVoters == image.MetadataVoters
                    ? machine.DecideSetMetadataVoters(voters)
                    : new([], MetadataResult.Done),
            cancellationToken
        );
        if (!cluster.Image.MetadataVoters.SetEquals(voters))
            return;
        if (isLost)
            BalancerLog.VoterReplaced(logger, leaving, successor);
        else
            BalancerLog.VoterSpread(logger, leaving, successor);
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
        Dictionary<int, BrokerLoad> loads = new() { [cluster.SelfId.Value] = LocalLoad() };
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
