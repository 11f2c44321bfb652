using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>
/// A starting broker's part in the upgrade of a cluster whose format level is below <paramref name="level"/>
/// (ADR 0008). The broker runs only the metadata group, and registers once the controller has raised the level.
/// </summary>
/// <param name="level">The lowest format level at which this release serves clients.</param>
/// <param name="network">Null for a standalone broker.</param>
/// <param name="consents">This broker's controller side.</param>
internal sealed class OfflineUpgrade(
    int level,
    ClusterOptions options,
    MetadataState state,
    IPeerNetwork? network,
    UpgradeConsents consents,
    ControllerCalls calls,
    ILogger logger
)
{
    /// <summary>The remedy if brokers of an earlier release still run.</summary>
    internal string Remedy =>
        $"A rolling upgrade starts from the previous release at format level {level}. Either stop all brokers, and then start them all with this release, or start this broker with the cluster's release again. See docs/operating/upgrading.md.";

    /// <summary>True if the local metadata log is below the level. The controller may know better.</summary>
    internal bool IsExpected => state.LoggedFormatLevel is > 0 and var logged && logged < level;

    /// <summary>Fails the start before it writes anything, if the upgrade is expected and cannot proceed.</summary>
    /// <param name="isLogTrusted">False if the metadata log may have lost its latest entries.</param>
    /// <exception cref="BrokerStartException">The format level is held, or an earlier release still runs.</exception>
    internal void CheckStart(bool isLogTrusted)
    {
        RejectOlderBrokers();
        if (IsExpected && isLogTrusted)
            RejectHold($"This broker's metadata is at format level {state.LoggedFormatLevel}");
    }

    /// <summary>
    /// Leaves a running cluster of an earlier release alone, also by giving up the controller's role.
    /// </summary>
    /// <exception cref="BrokerStartException">A broker of an earlier release is running.</exception>
    internal void RejectOlderBrokers()
    {
        var older = (network?.TooOld ?? []).Append(consents.OlderBroker).Where(static id => !id.IsNone);
        if (IsExpected && older.Select(static id => id.Value).Distinct().Order().ToList() is [_, ..] ids)
            throw new BrokerStartException(
                $"The cluster is at format level {state.LoggedFormatLevel}, and an earlier release still runs on {Phrases.Brokers(ids)}. {Remedy}"
            );
    }

    /// <summary>Sends this broker's consent. Returns true once the cluster has reached the level.</summary>
    /// <param name="postponed">The controller's response to the registration.</param>
    /// <exception cref="BrokerStartException">This broker holds the format level.</exception>
    internal async Task<bool> ConsentAsync(
        MetadataResult postponed,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        RejectHold(postponed.Message);
        try
        {
            var request = BrokerIdsCodec.Encode(options.UpgradeWithout);
            var response = await calls.CallAsync(PeerCallKind.ConsentToUpgrade, request, timeout, cancellationToken);
            var result = ResultCodec.Decode(response.Response);
            if (!result.Succeeded)
                ControllerLog.UpgradeAwaitsBrokers(logger, level, result.Message ?? "");
            return result.Succeeded;
        }
        catch (MetadataUnavailableException)
        {
            // The next registration reports a missing controller.
            return false;
        }
    }

    private void RejectHold(string? finding)
    {
        if (options.HoldFormatLevel)
            throw new BrokerStartException(
                $"{finding}, and this release needs level {level}, but cluster.holdFormatLevel is set. To upgrade, start every broker once without that key; a downgrade is then impossible. To keep the level, start the earlier release again."
            );
    }
}
