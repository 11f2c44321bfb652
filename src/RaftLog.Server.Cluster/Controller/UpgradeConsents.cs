using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>
/// The controller's side of an <see cref="OfflineUpgrade"/>. Below <paramref name="level"/>, the controller commits
/// only the record that raises the cluster to that level, so until then the earlier release can still read everything.
/// The consents are therefore soft state, which the brokers repeat. Thread-safe.
/// </summary>
/// <param name="level">The lowest format level at which this release serves clients.</param>
/// <param name="timeout">The time for which a consent shows that its broker is running.</param>
internal sealed class UpgradeConsents(
    int level,
    MetadataState state,
    MetadataDecider decider,
    TimeSpan timeout,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>The controller's response to a registration or a consent while the upgrade is pending.</summary>
    internal const ErrorCode Pending = ErrorCode.FeatureUpdateFailed;

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, Consent> _consents = [];
    private int _olderBroker = NodeId.None.Value;

    /// <summary>
    /// A running broker of an earlier release that has called this controller; none if there was none.
    /// </summary>
    internal NodeId OlderBroker => new(Volatile.Read(ref _olderBroker));

    /// <summary>True if the cluster is formed, and its committed format level is too low.</summary>
    internal bool IsPending => state.Committed.FormatLevel is > 0 and var current && current < level;

    internal void Register(PeerCallDispatcher dispatcher) =>
        dispatcher.RegisterController(PeerCallKind.ConsentToUpgrade, async (from, request, token) =>
            ResultCodec.Encode(await ConsentAsync(from, BrokerIdsCodec.Decode(request), token))
        );

    /// <summary>False if the controller must not serve a call, because the upgrade is pending.</summary>
    internal bool Admits(PeerCallKind kind, PeerIdentity from)
    {
        if (!IsPending || kind is PeerCallKind.RegisterBroker or PeerCallKind.ConsentToUpgrade)
            return true;

        // Heartbeats follow a registration, which this release cannot have made yet.
        if (kind == PeerCallKind.BrokerHeartbeat)
            Volatile.Write(ref _olderBroker, from.Node.Value);
        return false;
    }

    /// <summary>Returns the response to a registration while the upgrade is pending.</summary>
    /// <exception cref="MetadataUnavailableException">
    /// The broker runs an earlier release. A rejection would stop it, so it has to find another controller.
    /// </exception>
    internal MetadataResult Postpone(BrokerImage broker, Guid incarnation)
    {
        lock (_lock)
        {
            if (_consents.TryGetValue(broker.Id, out var earlier) && earlier.Incarnation != incarnation)
                _consents.Remove(broker.Id);
        }

        if (broker.FormatLevelMin >= level)
            return new(Pending, $"The cluster is at format level {state.Committed.FormatLevel}");
        Volatile.Write(ref _olderBroker, broker.Id.Value);
        throw new MetadataUnavailableException(ErrorCode.NotController);
    }

    private async Task<MetadataResult> ConsentAsync(
        PeerIdentity from,
        int[] waived,
        CancellationToken cancellationToken
    )
    {
        if (!IsPending)
            return MetadataResult.Done;
        Dictionary<int, int[]> running;
        lock (_lock)
        {
            _consents[from.Node] = new(from.Incarnation, time.GetTimestamp(), waived);
            running = _consents
                .Where(each => time.GetElapsedTime(each.Value.At) < timeout)
                .ToDictionary(static each => each.Key.Value, static each => each.Value.Waived);
        }

        var before = state.Committed;
        var absent = before.Brokers.Keys.Except(running.Keys).ToList();
        if (absent.Except(running.Values.SelectMany(static ids => ids)).ToList() is [_, ..] awaited)
            return new(Pending, Phrases.Brokers(awaited));
        var hasRaised = await decider.DecideAsync(
            m => new Decision<bool>(ClusterDecisions.RaiseFormatLevel(m.Image, level), m.Image.FormatLevel < level),
            cancellationToken
        );
        if (hasRaised)
            ControllerLog.UpgradedOffline(
                logger,
                before.FormatLevel,
                level,
                absent.Count == 0 ? "" : $", without {Phrases.Brokers(absent)}"
            );
        return MetadataResult.Done;
    }

    /// <param name="Waived">The broker's <c>cluster.upgradeWithout</c>.</param>
    private sealed record Consent(Guid Incarnation, long At, int[] Waived);
}
