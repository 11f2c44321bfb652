using System.Net;
using RaftLog.Admin.Models;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.Observability;
using RaftLog.Server.Security;

namespace RaftLog.Server.AdminApi.Status;

/// <summary>
/// Evaluates the rules of <c>raftlog cluster health</c> for the metrics, so that every problem can raise an alert.
/// </summary>
internal sealed class HealthSampler(ApiServices services)
{
    private readonly ClientIdentity _client = new(AdminAccess.Listener, new IPEndPoint(IPAddress.Loopback, 0));

    /// <summary>
    /// Reports no problem on a broker that knows another controller, because that broker reports them.
    /// </summary>
    internal async Task<HealthSample> SampleAsync()
    {
        if (!services.Cluster.IsController && !services.Cluster.Controller.IsNone)
            return HealthSample.None;
        var (image, members) = (services.Image, services.Quorum.DescribeMembersAsync());
        var cluster = await LiveClusterState.CollectAsync(
            services,
            _client,
            image,
            image.Brokers.Values,
            new BrokerReportRequest(Vitals: true),
            CancellationToken.None
        );
        var partitions = cluster.PartitionsOf(image.TopicsByName.Values);
        var lagging =
            from member in await members
            where member is { IsVoter: true, IsInSync: false }
            select member.Member.Node.Value;
        return new(
            [
                .. from finding in Diagnosis.Of(cluster, partitions, lagging)
                where finding.Severity > Severity.Info
                select (finding.Code, finding.Severity == Severity.Error),
            ],
            partitions.Count(static each => each.Condition == PartitionCondition.Leaderless)
        )
        {
            IsConfirmed = services.Cluster.IsController,
        };
    }
}
