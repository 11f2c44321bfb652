using RaftLog.Client.Tests.Brokers;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Admin;

/// <summary>Broker and cluster admin calls against a single broker.</summary>
public abstract class ClusterAdminTests(BrokerUnderTest broker)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_only_broker_is_described_and_leads_the_metadata()
    {
        await using var client = broker.Connect();
        await client.ConnectAsync(Ct);

        var cluster = await client.Admin.DescribeClusterAsync(Ct);
        var quorum = await client.Admin.DescribeQuorumAsync(Ct);

        var only = Assert.Single(cluster.Brokers);
        Assert.Equal(
            (client.ClusterId, broker.Proxy.Address, false),
            (cluster.ClusterId, $"{only.Host}:{only.Port}", only.IsFenced)
        );
        Assert.Equal((only.Id, only.Id), (cluster.Controller, quorum.Leader));
        var voter = Assert.Single(quorum.Voters);
        Assert.InRange(quorum.HighWatermark, 1, voter.LogEndOffset);
        Assert.NotNull(voter.LastHeardAt);
    }

    [Fact]
    public async Task A_broker_reports_its_API_versions_and_configs()
    {
        await using var client = broker.Connect();
        var id = (await client.Admin.DescribeClusterAsync(Ct)).Brokers[0].Id;

        var apis = await client.Admin.DescribeApisAsync(id, Ct);
        var config = await client.Admin.DescribeBrokerConfigAsync(id, Ct);

        Assert.Contains(apis, static api => api is { Key: 3, Name: "Metadata", VersionMin: 0, VersionMax: >= 12 });
        Assert.Equal(
            ("0", ConfigSource.BrokerFile),
            (config["group.initial.rebalance.delay.ms"].Value, config["group.initial.rebalance.delay.ms"].Source)
        );
        Assert.True(config["node.id"].IsReadOnly);
    }

    [Fact]
    public async Task A_per_broker_config_overrides_the_cluster_default()
    {
        const string Rate = "leader.replication.throttled.rate";
        await using var client = broker.Connect();
        var id = (await client.Admin.DescribeClusterAsync(Ct)).Brokers[0].Id;

        await SetAsync(null, "1000", static rate => rate == "1000");
        await SetAsync(id, "2000", static rate => rate == "2000");
        await SetAsync(id, null, static rate => rate == "1000");
        await SetAsync(null, null, static rate => rate != "1000");

        async Task SetAsync(int? of, string? value, Func<string?, bool> shows)
        {
            await client.Admin.AlterBrokerConfigAsync(of, new Dictionary<string, string?> { [Rate] = value }, Ct);
            await Waiting.UntilAsync(async () =>
                shows((await client.Admin.DescribeBrokerConfigAsync(id, Ct)).GetValueOrDefault(Rate).Value)
            );
        }
    }

    [Fact]
    public async Task An_unknown_broker_is_named_in_the_error()
    {
        await using var client = broker.Connect(static o => o.CallTimeout = TimeSpan.FromMinutes(10));

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => client.Admin.DescribeLogDirsAsync(77, Ct));

        Assert.Contains("The cluster has no running broker 77.", failure.Message, StringComparison.Ordinal);
        Assert.Equal(
            ErrorCode.BrokerIdNotRegistered,
            (await Assert.ThrowsAsync<RaftLogException>(() => client.Admin.UnregisterBrokerAsync(77, Ct))).ErrorCode
        );
    }

    [Fact]
    public async Task A_topic_is_listed_with_its_size_and_config_sources()
    {
        await using var client = broker.Connect();
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(
            new(topic) { Partitions = 2, Config = { ["retention.bytes"] = "123456789" } },
            ct: Ct
        );
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(
            topic,
            "k",
            Convert.ToHexString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(5000)),
            new() { Partition = 1 },
            Ct
        );

        var described = await client.Admin.DescribeTopicsAsync(Ct).SingleAsync(t => t.Name == topic, Ct);
        var directory = Assert.Single(await client.Admin.DescribeLogDirsAsync(described.Partitions[1].Leader, Ct));
        var config = await client.Admin.DescribeTopicConfigAsync(topic, Ct);

        Assert.Equal((2, false), (described.Partitions.Count, described.IsInternal));
        Assert.InRange(directory.Replicas[new(topic, 1)].Bytes - directory.Replicas[new(topic, 0)].Bytes, 4000, 20_000);
        Assert.Equal(
            (ConfigSource.Topic, ConfigSource.Default),
            (config["retention.bytes"].Source, config["cleanup.policy"].Source)
        );
    }

    [Fact]
    public async Task Features_are_raised_only_to_what_brokers_run_and_never_lowered()
    {
        await using var client = broker.Connect();

        var feature = (await client.Admin.DescribeFeaturesAsync(Ct))["transaction.version"];
        await UpgradeAsync(feature.Level);

        Assert.Equal(
            new FeatureDescription
            {
                Level = 2,
                LevelMin = 0,
                LevelMax = 2,
            },
            feature
        );
        foreach (var level in (short[])[1, 99])
            Assert.Equal(
                ErrorCode.InvalidUpdateVersion,
                (await Assert.ThrowsAsync<RaftLogException>(() => UpgradeAsync(level))).ErrorCode
            );

        Task UpgradeAsync(short level) =>
            client.Admin.UpgradeFeaturesAsync(
                new Dictionary<string, short> { ["transaction.version"] = level },
                validateOnly: true,
                Ct
            );
    }

    [Fact]
    public async Task An_invalid_reassignment_names_its_partition_and_an_unneeded_election_succeeds()
    {
        await using var client = broker.Connect();
        var partition = new TopicPartition(BrokerUnderTest.NewTopic(), 0);
        await client.Admin.CreateTopicAsync(new(partition.Topic) { Partitions = 1 }, ct: Ct);
        var replicas = new Dictionary<TopicPartition, IReadOnlyList<int>> { [partition] = [77] };

        var move = await Assert.ThrowsAsync<RaftLogException>(() => client.Admin.ReassignPartitionsAsync(replicas, Ct));
        var cancel = await Assert.ThrowsAsync<RaftLogException>(() =>
            client.Admin.CancelReassignmentsAsync([partition], Ct)
        );
        await client.Admin.ElectPreferredLeadersAsync([partition], Ct);

        Assert.Equal(
            (ErrorCode.InvalidReplicaAssignment, ErrorCode.NoReassignmentInProgress),
            (move.ErrorCode, cancel.ErrorCode)
        );
        Assert.Contains($"Partition {partition}:", move.Message, StringComparison.Ordinal);
        Assert.Empty(await client.Admin.ListReassignmentsAsync(Ct));
    }

    [Fact]
    public async Task A_user_has_one_credential_per_mechanism_and_is_deleted_with_the_last_one()
    {
        await using var client = broker.Connect();
        var user = BrokerUnderTest.NewTopic();

        await client.Admin.SetUserPasswordAsync(user, "secret", ct: Ct);
        await client.Admin.SetUserPasswordAsync(user, "secret", SaslMechanism.ScramSha256, 5000, Ct);
        await Waiting.UntilAsync(async () => await FindAsync() is { Iterations.Count: 2 });
        Assert.Equal(5000, (await FindAsync())!.Iterations[SaslMechanism.ScramSha256]);

        await client.Admin.DeleteUserPasswordAsync(user, SaslMechanism.ScramSha256, Ct);
        await client.Admin.DeleteUserPasswordAsync(user, SaslMechanism.ScramSha512, Ct);
        await Waiting.UntilAsync(async () => await FindAsync() is null);
        var again = await Assert.ThrowsAsync<RaftLogException>(() =>
            client.Admin.DeleteUserPasswordAsync(user, SaslMechanism.ScramSha512, Ct)
        );
        Assert.Equal(ErrorCode.ResourceNotFound, again.ErrorCode);

        ValueTask<UserListing?> FindAsync() =>
            client.Admin.ListUsersAsync(Ct).SingleOrDefaultAsync(u => u.Name == user, Ct);
    }

    [Fact]
    public async Task Quotas_of_an_entity_are_set_and_removed_one_by_one()
    {
        await using var client = broker.Connect();
        var entity = new QuotaEntity { User = new(BrokerUnderTest.NewTopic()), ClientId = QuotaName.Default };

        await client.Admin.AlterQuotasAsync(
            entity,
            new Dictionary<string, double?> { ["producer_byte_rate"] = 1000, ["request_percentage"] = 12.5 },
            Ct
        );
        await Waiting.UntilAsync(async () => await FindAsync() is { Quotas.Count: 2 });
        await client.Admin.AlterQuotasAsync(
            entity,
            new Dictionary<string, double?> { ["producer_byte_rate"] = null },
            Ct
        );
        await Waiting.UntilAsync(async () => await FindAsync() is { Quotas.Count: 1 });

        Assert.Equal(12.5, (await FindAsync())!.Quotas["request_percentage"]);
        var wrong = await Assert.ThrowsAsync<RaftLogException>(() =>
            client.Admin.AlterQuotasAsync(entity, new Dictionary<string, double?> { ["speed"] = 1 }, Ct)
        );
        Assert.Equal(ErrorCode.InvalidRequest, wrong.ErrorCode);

        ValueTask<QuotaListing?> FindAsync() =>
            client.Admin.ListQuotasAsync(Ct).SingleOrDefaultAsync(q => q.Entity == entity, Ct);
    }

    [Fact]
    public async Task ACLs_require_an_authorizer()
    {
        await using var client = broker.Connect();

        var failure = await Assert.ThrowsAsync<RaftLogException>(async () =>
            await client.Admin.ListAclsAsync(ct: Ct).ToListAsync(Ct)
        );

        Assert.Equal(ErrorCode.SecurityDisabled, failure.ErrorCode);
    }
}

public class ClusterAdminTestsOnRaftLog(RaftLogBroker broker) : ClusterAdminTests(broker), IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class ClusterAdminTestsOnKafka(KafkaBroker broker) : ClusterAdminTests(broker);
