using System.Net;
using RaftLog.Cli.Acls;
using RaftLog.Cli.Clusters;
using RaftLog.Cli.Quotas;
using RaftLog.Cli.Transactions;

namespace RaftLog.Cli.Debugging;

/// <summary>
/// Collects the contents of a <see cref="Bundle"/>. It reads no records, and brokers do not return sensitive configs.
/// </summary>
internal static class BundleParts
{
    private const string NoController = "The controller did not respond.";

    private static readonly (string Path, string File)[] Pages =
    [
        ("metrics", "metrics.txt"),
        ("readyz?verbose", "readyz.txt"),
        ("restartz", "restartz.txt"),
    ];

    internal static Task AddClusterAsync(Bundle bundle, AdminClient admin, ClusterStateSnapshot snapshot)
    {
        bundle.Add("status.json", "ClusterStatus", ClusterRows.Status(snapshot));
        bundle.Add("health.json", "ClusterHealth", new Diagnosis(snapshot).ToRow());
        bundle.Add(
            "partitions.json",
            "PartitionList",
            snapshot.Partitions.Select(p => RowOf(snapshot, p.Name, p.State))
        );
        if (snapshot.Quorum is { } quorum)
            bundle.Add("raft.json", "ClusterRaft", ClusterRows.Raft(quorum));
        else
            bundle.MarkMissing("raft.json", NoController);
        if (snapshot.Reassignments is { } reassignments)
            bundle.Add("moves.json", "MoveList", ClusterRows.Reassignments(reassignments));
        else
            bundle.MarkMissing("moves.json", NoController);
        foreach (var broker in snapshot.Cluster.Brokers.Where(broker => !snapshot.LogDirs.ContainsKey(broker.Id)))
            bundle.MarkMissing(
                ConfigsFile(broker.Id),
                broker.IsFenced ? "The broker is down." : "The broker did not respond."
            );
        return Task.WhenAll([
            bundle.AddAsync("features.json", "FeatureList", async ct =>
                ClusterRows.Features(await admin.DescribeFeaturesAsync(ct))
            ),
            bundle.AddAsync("topic-configs.json", "TopicConfigList", ct => TopicConfigsAsync(admin, snapshot, ct)),
            bundle.AddAsync("groups.json", "GroupList", async ct =>
                await admin.ListGroupsAsync(ct).Select(RowOf).ToListAsync(ct)
            ),
            bundle.AddAsync("transactions.json", "TransactionList", async ct =>
                await admin.ListTransactionsAsync(ct).Select(TxnList.RowOf).ToListAsync(ct)
            ),
            bundle.AddAsync("quotas.json", "QuotaList", async ct =>
                await admin
                    .ListQuotasAsync(ct)
                    .SelectMany(static q => QuotaCommandOptions.RowsOf(q.Entity, q.Quotas))
                    .ToListAsync(ct)
            ),
            bundle.AddAsync("acls.json", "AclList", ct => AclsAsync(admin, ct)),
            .. snapshot.LogDirs.Keys.Select(broker =>
                bundle.AddAsync(ConfigsFile(broker), "BrokerConfigList", async ct =>
                    RowsOf(await admin.DescribeBrokerConfigAsync(broker, ct))
                )
            ),
        ]);
    }

    internal static Task AddEndpointAsync(Bundle bundle, AdminEndpoint endpoint)
    {
        var folder = string.Concat(
            $"{endpoint.Url.IdnHost}-{endpoint.Url.Port}".Select(static c =>
                char.IsAsciiLetterOrDigit(c) || c is '.' or '-' ? c : '_'
            )
        );
        return Task.WhenAll(Pages.Select(page => bundle.AddTextAsync($"{folder}/{page.File}", async ct =>
                {
                    // Keep the body of a failed probe (503): it contains the reason.
                    var (status, body) = await endpoint.GetAsync(page.Path, ct);
                    return status is HttpStatusCode.OK or HttpStatusCode.ServiceUnavailable
                        ? body
                        : throw new CliException(
                            ExitCode.Failed,
                            $"{endpoint.Url} did not serve {page.Path}.",
                            $"The response was HTTP {(int)status}.",
                            "Check --admin-url."
                        );
                })));
    }

    private static string ConfigsFile(int broker) => $"broker-{broker}-configs.json";

    private static async Task<IEnumerable<Row>> TopicConfigsAsync(
        AdminClient admin,
        ClusterStateSnapshot snapshot,
        CancellationToken ct
    )
    {
        var rows = new List<Row>();
        foreach (var topic in snapshot.Topics)
        {
            try
            {
                var configs = await admin.DescribeTopicConfigAsync(topic.Name, ct);
                rows.Add(
                    new Row
                    {
                        { "topic", topic.Name },
                        { "configs", Cell.Table(RowsOf(configs.Where(static config => config.Value.IsOverridden))) },
                    }
                );
            }
            catch (RaftLogException e) when (e.ErrorCode == ErrorCode.UnknownTopicOrPartition)
            {
                // The topic was just deleted.
            }
        }

        return rows;
    }

    private static async Task<IEnumerable<Row>> AclsAsync(AdminClient admin, CancellationToken ct)
    {
        try
        {
            return await admin.ListAclsAsync(ct: ct).Select(AclCommandOptions.RowOf).ToListAsync(ct);
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.SecurityDisabled)
        {
            return [];
        }
    }

    private static IEnumerable<Row> RowsOf(IEnumerable<KeyValuePair<string, ConfigValue>> configs) =>
        configs
            .OrderBy(static config => config.Key, StringComparer.Ordinal)
            .Select(static config => new Row
            {
                { "name", config.Key },
                { "value", config.Value.IsSensitive ? null : config.Value.Value },
                { "source", config.Value.Source.ToString() },
            });

    private static Row RowOf(GroupListing group) =>
        new()
        {
            { "groupId", group.GroupId },
            { "state", group.State },
            { "type", group.Type },
        };

    private static Row RowOf(ClusterStateSnapshot snapshot, TopicPartition name, PartitionDescription state) =>
        new()
        {
            { "topic", name.Topic },
            { "partition", name.Partition },
            { "leader", state.Leader < 0 ? null : (long?)state.Leader },
            { "replicas", Cell.List(state.Replicas) },
            { "inSyncReplicas", Cell.List(state.InSyncReplicas) },
            { "sizeBytes", Cell.Bytes(snapshot.BytesOf(name)) },
        };
}
