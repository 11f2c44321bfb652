using System.Globalization;
using RaftLog.Client.Admin;
using RaftLog.Protocol.Messages;

namespace RaftLog.Cli.Clusters;

/// <summary>Sets RaftLog's boolean per-broker configs.</summary>
internal static class BrokerSwitches
{
    /// <summary>Sends the change to any broker, because the configured broker may be down.</summary>
    internal static Task SetAsync(AdminClient admin, int broker, string config, bool isOn, CancellationToken ct)
    {
        var calls = new AdminCalls(admin.Client);
        return calls.RequestAnyAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
            calls.NewDeadline($"Changing {config} of broker {broker}"),
            ConfigAdmin.RequestFor(
                ConfigAdmin.BrokerResource,
                broker.ToString(CultureInfo.InvariantCulture),
                new Dictionary<string, string?> { [config] = isOn ? "true" : null }
            ),
            static (response, _) => ConfigAdmin.ProblemOf(response),
            ct
        );
    }
}
