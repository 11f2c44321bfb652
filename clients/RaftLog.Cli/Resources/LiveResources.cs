using System.Security.Cryptography;
using System.Text;

namespace RaftLog.Cli.Resources;

/// <summary>Reads a cluster's resources through the Kafka protocol.</summary>
internal sealed class LiveResources(Invocation run, AdminClient admin)
{
    private const int ConcurrentRequests = 16;
    private const int AttemptsMax = 10;
    private const string VariablePrefix = "RAFTLOG_PASSWORD_";
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>The reason for each requested section that the cluster does not support.</summary>
    internal Dictionary<ResourceKind, string> Unsupported { get; } = [];

    /// <summary>The configs whose values the cluster does not return.</summary>
    internal List<string> Secrets { get; } = [];

    internal async Task<ClusterResources> ReadAsync(IReadOnlySet<ResourceKind> kinds) =>
        new()
        {
            BrokerDefaults = await ReadAsync(kinds, ResourceKind.BrokerDefaults, async () =>
                OverridesOf(await admin.Configs.DescribeDefaultsAsync(run.Token))
            ),
            Topics = await ReadAsync(kinds, ResourceKind.Topics, ReadTopicsAsync),
            Groups = await ReadAsync(kinds, ResourceKind.Groups, ReadGroupsAsync),
            Users = await ReadAsync(kinds, ResourceKind.Users, ReadUsersAsync),
            Acls = await ReadAsync(kinds, ResourceKind.Acls, async () =>
                await admin.ListAclsAsync(ct: run.Token).ToListAsync(run.Token)
            ),
            Quotas = await ReadAsync(kinds, ResourceKind.Quotas, async () =>
                (await admin.ListQuotasAsync(run.Token).ToListAsync(run.Token)).ToDictionary(
                    static each => each.Entity,
                    static each => each.Quotas.ToDictionary()
                )
            ),
        };

    private static async Task<List<TResult>> ReadEachAsync<TItem, TResult>(
        IEnumerable<TItem> items,
        Func<TItem, Task<TResult>> read
    )
    {
        List<TResult> results = [];
        foreach (var chunk in items.Chunk(ConcurrentRequests))
            results.AddRange(await Task.WhenAll(chunk.Select(read)));
        return results;
    }

    /// <summary>Any other failure ends the command, because an incomplete file would prune resources later.</summary>
    private async Task<T?> ReadAsync<T>(IReadOnlySet<ResourceKind> kinds, ResourceKind kind, Func<Task<T>> read)
        where T : class
    {
        try
        {
            return kinds.Contains(kind) ? await read() : null;
        }
        catch (RaftLogException e)
            when (e.ErrorCode is ErrorCode.SecurityDisabled or ErrorCode.UnsupportedVersion
                // Version 0 of ListConfigResources cannot ask for groups.
                || (kind, e.ErrorCode) is (ResourceKind.Groups, ErrorCode.InvalidRequest)
            )
        {
            Unsupported[kind] = Phrases.WithPeriod(e.Problem.Description);
            return null;
        }
    }

    private async Task<Dictionary<string, TopicDefinition>> ReadTopicsAsync()
    {
        var topics = (await admin.Topics.DescribeAllAsync(run.Token))
            .Where(static topic => !topic.IsInternal && !ClusterResources.IsReserved(topic.Name))
            .ToList();
        var configs = await ReadEachAsync(topics, topic => ReadTopicConfigsAsync(topic.Name));

        // A partition that is being reassigned also lists its new replicas, which are not in sync yet.
        var reassignments = topics.Exists(static topic =>
            topic.Partitions.Any(static each => each.InSyncReplicas.Count < each.Replicas.Count)
        )
            ? await BestEffortQuery.RunAsync(run, "the reassignments", admin.ListReassignmentsAsync)
            : null;
        return topics
            .Zip(configs)
            .Where(static each => each.Second is not null)
            .ToDictionary(
                static each => each.First.Name,
                each => new TopicDefinition(
                    each.First.Partitions.Count,
                    ReplicationFactorOf(each.First),
                    OverridesOf(each.Second!) // Deleted topics are filtered out above.
                )
            );

        short? ReplicationFactorOf(TopicDescription topic) =>
            topic
                .Partitions.Index()
                .Min(each =>
                    (short?)
                        each
                            .Item.Replicas.Except(
                                reassignments?.GetValueOrDefault(new TopicPartition(topic.Name, each.Index))?.Adding
                                    ?? []
                            )
                            .Count()
                );
    }

    /// <summary>
    /// Returns null if the topic was deleted after the listing. One broker's error does not prove that, because the
    /// broker may not know of a new topic yet.
    /// </summary>
    private async Task<Dictionary<string, ConfigValue>?> ReadTopicConfigsAsync(string topic)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await admin.Configs.DescribeTopicAsync(topic, run.Token);
            }
            catch (RaftLogException e) when (e.ErrorCode == ErrorCode.UnknownTopicOrPartition && attempt < AttemptsMax)
            {
                await Task.Delay(RetryDelay * attempt, run.Token);
                if ((await admin.Topics.DescribeAllAsync(run.Token)).All(each => each.Name != topic))
                    return null;
            }
        }
    }

    private async Task<Dictionary<string, Dictionary<string, string>>> ReadGroupsAsync()
    {
        var groups = (await admin.Configs.ListGroupsAsync(run.Token)).ToList();
        var configs = await ReadEachAsync(groups, group => admin.Configs.DescribeGroupAsync(group, run.Token));
        return groups.Zip(configs.Select(OverridesOf)).Where(static each => each.Second.Count > 0).ToDictionary();
    }

    /// <summary>Gives each user a variable of its own, even if two names differ only in case or punctuation.</summary>
    private async Task<Dictionary<string, UserDefinition>> ReadUsersAsync()
    {
        var users = await admin.ListUsersAsync(run.Token).ToListAsync(run.Token);
        return (
            from user in users
            group user by string.Concat(
                user.Name.Select(static c => char.IsAsciiLetterOrDigit(c) ? char.ToUpperInvariant(c) : '_')
            ) into alike
            from user in alike
            // A counter would pass a variable to another user when the users change.
            let suffix = alike.Count() == 1
                ? ""
                : $"_{Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(user.Name)), 0, 4)}"
            select (
                user.Name,
                new UserDefinition([.. user.Iterations.Keys.Order()], VariablePrefix + alike.Key + suffix)
            )
        ).ToDictionary();
    }

    private Dictionary<string, string> OverridesOf(Dictionary<string, ConfigValue> configs)
    {
        Dictionary<string, string> overrides = [];
        foreach (var (name, config) in configs.Where(static each => each.Value.IsOverridden))
        {
            if (config.Value is { } value)
                overrides.Add(name, value);
            else
                Secrets.Add(name);
        }

        return overrides;
    }
}
