using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using RaftLog.Client;
using RaftLog.Protocol;

namespace RaftLog.Chaos.Releases;

/// <summary>
/// Lists everything that clients can see of <see cref="SampleData"/>, one fact per line. The fixtures store these
/// lines, so keep their format, and add new kinds of lines only for a new format level.
/// </summary>
internal sealed class Inventory(ClusterAccess cluster, int formatLevel)
{
    private readonly List<string> _lines = [];

    private AdminClient Admin => cluster.Client.Admin;

    /// <param name="exceptTopic">A topic that is being written.</param>
    internal async Task<List<string>> TakeAsync(string? exceptTopic = null)
    {
        _lines.Clear();
        _lines.Add($"cluster {(await Admin.DescribeClusterAsync()).ClusterId}");
        await foreach (var topic in Admin.ListTopicsAsync())
        {
            if (!topic.IsInternal && !topic.Name.StartsWith('_') && topic.Name != exceptTopic)
                await AddTopicAsync(topic.Name);
        }

        await AddGroupsAsync();
        if (formatLevel >= FormatLevel.Transactions)
        {
            await AddTransactionAsync("bookkeeper");
            await AddTransactionAsync("unfinished");
            await AddSecurityAsync();
        }

        if (formatLevel >= FormatLevel.Tiering)
        {
            await AddQueueAsync("workers");
            await AddSchemasAsync();
        }

        if (formatLevel >= FormatLevel.Mirrors)
            await AddMirrorsAsync();
        if (formatLevel >= FormatLevel.Branches)
            await AddQueueAsync("replay-workers");

        return [.. _lines.Order(StringComparer.Ordinal)];
    }

    /// <summary>Checks that the cluster still has the facts of an earlier <see cref="TakeAsync"/>.</summary>
    internal async Task CheckAsync(Verdict verdict, IReadOnlyList<string> expected, string step, string exceptTopic)
    {
        var difference = Difference(expected, await TakeAsync(exceptTopic));
        var detail = difference.Count == 0 ? $"{expected.Count} facts" : string.Join("; ", difference);
        verdict.Check($"the data is unchanged {step}", difference.Count == 0, detail);
    }

    /// <summary>Returns the lines that only one side has, marked as in a diff.</summary>
    internal static List<string> Difference(IReadOnlyList<string> expected, IReadOnlyList<string> actual) =>
        [
            .. expected.Except(actual).Select(static line => $"- {line}"),
            .. actual.Except(expected).Select(static line => $"+ {line}"),
        ];

    private async Task AddTopicAsync(string name)
    {
        var topic = await Admin.DescribeTopicAsync(name);
        var replicas = topic.Partitions.Select(static partition => string.Join(',', partition.Replicas));
        _lines.Add($"topic {name} has id {topic.Id} and replicas {string.Join(' ', replicas)}");
        var configs = await Admin.DescribeTopicConfigAsync(name);
        AddConfigs($"topic {name}", configs, ConfigSource.Topic);
        if (formatLevel >= FormatLevel.Transactions)
            await AddProducersAsync(name);

        var records = await cluster.ReadAsync(name);
        var ends = await Admin.ListOffsetsAsync(name, Position.End);
        if (configs["cleanup.policy"].Value == "compact")
        {
            // The next compaction may run at any time, so only each key's last value counts.
            var live = records
                .GroupBy(static r => r.Key, static (_, all) => all.Last())
                .Where(static r => !r.IsTombstone);
            _lines.Add($"records {name} ..{ends[0]}: {Digest(live.OrderBy(static r => r.Offset))}");
            return;
        }

        var starts = await Admin.ListOffsetsAsync(name, Position.Earliest);
        var uncommitted = await cluster.ReadAsync(name, Isolation.ReadUncommitted);
        foreach (var (partition, end) in ends)
        {
            _lines.Add(
                $"records {name}-{partition} {starts[partition]}..{end}: "
                    + $"{Digest(records.Where(r => r.Partition == partition))} read_committed, "
                    + $"{Digest(uncommitted.Where(r => r.Partition == partition))} read_uncommitted"
            );
        }

        if (records.Count == 0)
            return;
        var middle = records[records.Count(static r => r.Partition == 0) / 2].Timestamp;
        var found = await Admin.ListOffsetsAsync(name, Position.AtTime(middle));
        _lines.Add($"records {name}-0 reach time {middle.ToUnixTimeMilliseconds()} at offset {found[0]}");
    }

    /// <summary>
    /// Asks for each group by name, because a listing omits those whose coordinator is being elected.
    /// </summary>
    private async Task AddGroupsAsync()
    {
        foreach (var group in (string[])["audit", "billing", "bookkeepers", "readers", "replayers", "shipping"])
        {
            foreach (var (partition, offset) in await Admin.ListGroupOffsetsAsync(group))
                _lines.Add($"group {group} is at {offset} in {partition.Topic}-{partition.Partition}");
        }
    }

    private async Task AddTransactionAsync(string id)
    {
        try
        {
            var transaction = await Admin.DescribeTransactionAsync(id);
            _lines.Add($"transaction {id} of {transaction.ProducerId} is {transaction.State}");
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.TransactionalIdNotFound)
        {
            _lines.Add($"transaction {id} is unknown");
        }
    }

    private async Task AddProducersAsync(string topic)
    {
        foreach (var p in (await Admin.DescribeProducersAsync(topic))[0])
        {
            _lines.Add(
                $"producer {p.ProducerId} of {topic}-0 has epoch {p.ProducerEpoch} and sequence {p.LastSequence}"
                    + (p.TransactionStartOffset is { } start ? $", in a transaction since {start}" : "")
            );
        }
    }

    private async Task AddSecurityAsync()
    {
        await foreach (var user in Admin.ListUsersAsync())
            _lines.Add($"user {user.Name} {string.Join(' ', user.Iterations)}");
        await foreach (var a in Admin.ListAclsAsync())
            _lines.Add(
                $"acl {a.Permission} {a.Principal} from {a.Host} {a.Operation} {a.Resource} {a.Pattern} {a.Name}"
            );
        await foreach (var quota in Admin.ListQuotasAsync())
        {
            var (user, client) = (NameOf(quota.Entity.User), NameOf(quota.Entity.ClientId));
            _lines.Add($"quota of user {user} and client {client} {string.Join(' ', quota.Quotas)}");
        }

        AddConfigs("brokers", await Admin.DescribeBrokerConfigAsync(1), ConfigSource.Cluster);

        static string NameOf(QuotaName? name) => name is { } given ? given.Value ?? "<default>" : "<any>";
    }

    private async Task AddQueueAsync(string group)
    {
        AddConfigs($"group {group}", await Admin.DescribeGroupConfigAsync(group), ConfigSource.Group);
        foreach (var (partition, offset) in await Admin.ListShareOffsetsAsync(group))
            _lines.Add($"queue {group} starts at {offset.StartOffset} in {partition.Topic}, with lag {offset.Lag}");
    }

    private async Task AddSchemasAsync()
    {
        var config = await cluster.CallRegistryAsync(HttpMethod.Get, "config/orders-value");
        _lines.Add($"schema orders-value is {config["compatibilityLevel"]}");
        foreach (var subject in (await cluster.CallRegistryAsync(HttpMethod.Get, "subjects")).AsArray())
        {
            var path = $"subjects/{subject}/versions";
            _lines.Add(
                $"schema {subject} has {(await cluster.CallRegistryAsync(HttpMethod.Get, path)).ToJsonString()}"
            );
            foreach (var version in (await cluster.CallRegistryAsync(HttpMethod.Get, $"{path}?deleted=true")).AsArray())
            {
                var schema = await cluster.CallRegistryAsync(HttpMethod.Get, $"{path}/{version}?deleted=true");
                var text = schema["schema"]!.ToString().ReplaceLineEndings(" ").Trim();
                var references = schema["references"]?.AsArray().Select(static r => $" uses {r!["subject"]}") ?? [];
                _lines.Add($"schema {subject} {version} has id {schema["id"]}: {text}{string.Concat(references)}");
            }
        }
    }

    private async Task AddMirrorsAsync()
    {
        foreach (var mirror in await ListMirrorsAsync())
        {
            var topics = mirror!["topics"]!.AsArray();
            var names = topics.Select(static topic => topic!["name"]);
            _lines.Add(
                $"mirror {mirror["source"]} of cluster {mirror["clusterId"]} is {mirror["state"]}, selects "
                    + $"{mirror["settings"]!["topics"]!.ToJsonString()} and has {string.Join(' ', names)}"
            );
            _lines.AddRange(
                from topic in topics
                from partition in topic!["partitions"]!.AsArray()
                where (string?)partition!["state"] == "promoted"
                select $"mirror {mirror["source"]} promoted {partition["topic"]}-{partition["partition"]} "
                    + $"at {partition["endOffset"]}, and aborted {partition["abortedTransactions"]}"
            );
        }
    }

    /// <summary>A partition's state is unknown while its leader is elected.</summary>
    private async Task<JsonArray> ListMirrorsAsync()
    {
        JsonArray mirrors = [];
        await Polling.UntilAsync(
            async () =>
            {
                mirrors = (await cluster.CallAdminApiAsync(HttpMethod.Get, "mirrors?partitions=true"))[
                    "items"
                ]!.AsArray();
                return mirrors.All(static mirror => (string?)mirror!["state"] != "unknown");
            },
            TimeSpan.FromSeconds(90)
        );
        return mirrors;
    }

    private void AddConfigs(string owner, IReadOnlyDictionary<string, ConfigValue> configs, ConfigSource source) =>
        _lines.AddRange(
            configs.Where(c => c.Value.Source == source).Select(c => $"config of {owner} {c.Key}={c.Value.Value}")
        );

    /// <summary>Returns the number of records, and a hash of all their fields.</summary>
    private static string Digest(IEnumerable<ConsumedRecord<string?, string?>> records)
    {
        var lines = records
            .Select(static r =>
                $"{r.Offset} {r.Timestamp.ToUnixTimeMilliseconds()} {r.Key ?? "null"} {r.Value ?? "null"} "
                + string.Join(' ', r.Headers.Select(static h => $"{h.Key}={h.GetText() ?? "null"}"))
            )
            .ToList();
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines)));
        return $"{lines.Count} ({Convert.ToHexStringLower(hash, 0, 8)})";
    }
}
