using RaftLog.Admin.Models;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>The records, transactions and offsets that the restore of a topic keeps (ADR 0044).</summary>
public sealed class RestoreLossTests : RecoveryScenario
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_replacement_keeps_the_log_of_a_returning_broker_unless_it_has_uploaded_it(bool isOffline) =>
        SimulateAsync(async () =>
        {
            HasBucket = true;
            await StartAsync(Doomed, Safe, isV2: true);
            await Cluster.ProduceAsync(Output.Topic, "backed up");
            var backup = await BackUpAsync();
            await Cluster.ProduceAsync(Output.Topic, "last");
            int[] lost = isOffline ? [4, 5] : [4];
            await Cluster.LoseAsync(lost);

            await RestoreAsync(backup, new(Output.Topic, Replace: true, Accept: isOffline ? [$"{Output}"] : null));
            await Task.WhenAll(lost.Select(StartBrokerAsync));

            await EventuallyAsync(() => Cluster.Image(4).DeletedTopics.IsEmpty);
            Assert.Equal(isOffline ? 1 : 0, Cluster.Quarantined(4).Count);
        });

    [Theory]
    [InlineData("latest state")]
    [InlineData("earlier state")]
    [InlineData("deleted topic")]
    public Task A_topic_is_not_replaced_while_a_producer_writes_to_it(string restored) =>
        SimulateAsync(async () =>
        {
            await StartStandaloneAsync();
            await Cluster.ProduceAsync(Output.Topic);
            var backup = await BackUpAsync();
            var request = new TopicRestoreRequest(Output.Topic, Replace: true)
            {
                TopicId = Cluster.Image(1).TopicsByName[Output.Topic].Id.ToKafkaString(),
                Before =
                    restored == "earlier state" ? Cluster[1].Node.Time.GetUtcNow().ToUnixTimeMilliseconds() + 1 : null,
            };
            if (restored == "deleted topic")
            {
                await Cluster.Operator.TryDeleteTopicAsync(Output.Topic);
                await Cluster.Operator.CreateTopicAsync(Output.Topic, partitions: 1, replicas: 1);
            }

            Store.Intercept = static async (_, apply, _) =>
            {
                await CurrentWorld.DelayAsync(TimeSpan.FromMilliseconds(100));
                apply();
            };
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(1));
            var restore = Api.RestoreAsync(backup, request);
            while (!restore.IsCompleted)
                await Cluster.ProduceAsync(Output.Topic);

            Assert.Null(await restore);
            Assert.Contains("Producers still write", Api.LastError, StringComparison.Ordinal);
            await RestoreAsync(backup, request);
        });

    [Fact]
    public Task An_idle_topic_without_uploads_is_replaced_and_its_log_is_kept() =>
        SimulateAsync(async () =>
        {
            await StartStandaloneAsync();
            await Cluster.ProduceAsync(Output.Topic);
            var backup = await BackUpAsync();
            await Cluster.Operator.CreateTopicAsync("idle", partitions: 1, replicas: 1);
            await Cluster.Operator.SetConfigAsync(
                ConfigResourceType.Topic,
                "idle",
                TopicConfigs.RemoteLogCopyDisable,
                "true"
            );

            await Cluster.ProduceAsync("idle");

            var receipt = await Api.RestoreAsync(backup, new TopicRestoreRequest(Output.Topic, "idle", Replace: true));

            Assert.Contains(receipt!.Warnings!, static each => each.Contains("quarantine", StringComparison.Ordinal));
            await EventuallyAsync(() => Cluster.Quarantined(1).Count == 1);
        });

    [Fact]
    public Task A_replacement_keeps_the_records_that_an_earlier_election_has_lost() =>
        SimulateAsync(async () =>
        {
            var backup = await LoseBackedUpRecordAsync();
            await ElectAsync(Output, alter: static request => request.IsForced = true);

            await RestoreAsync(backup, new(Output.Topic, Replace: true, Accept: [$"{Output}"]));
            await Task.WhenAll(StartBrokerAsync(4), StartBrokerAsync(5));

            await EventuallyAsync(() => Cluster.Image(4).DeletedTopics.IsEmpty);
            Assert.Single(Cluster.Quarantined(4));
        });

    [Fact]
    public Task After_a_metadata_recovery_a_replacement_does_not_empty_a_partition_of_the_previous_backup() =>
        SimulateAsync(async () =>
        {
            var previous = await LoseBackedUpRecordAsync();
            Cluster.Kill(1, 2, 3);
            Cluster.Wipe(3);
            Cluster.MoveToNewDisk(1);
            Cluster.Recover(1);
            await StartBrokerAsync(1);
            await Task.WhenAll(StartBrokerAsync(2), StartBrokerAsync(3));
            await EventuallyAsync(() => Cluster.Image(1).Backup?.PreviousId == previous);
            var (current, request) = (Cluster.Image(1).Backup?.Id ?? "", new TopicRestoreRequest(Output.Topic));

            await EventuallyAsync(async () =>
            {
                Assert.Null(await Api.RestoreAsync(current, request with { Replace = true, Accept = [$"{Output}"] }));
                return Api.LastError.Contains($"--from {previous}", StringComparison.Ordinal);
            });
        });

    [Fact]
    public Task A_commit_with_the_id_of_a_replaced_topic_fails_without_retries() =>
        SimulateAsync(async () =>
        {
            await StartStandaloneAsync();
            await Cluster.ProduceAsync(Output.Topic);
            var replaced = Cluster.Image(1).TopicsByName[Output.Topic].Id;
            await RestoreAsync(await BackUpAsync(), new(Output.Topic, Replace: true));

            using var client = Cluster[1].Connect();
            var response = await client.RoundTripAsync<OffsetCommitRequest, OffsetCommitResponse>(
                new() { GroupId = "billing", Topics = [new() { TopicId = replaced, Partitions = [new()] }] },
                10
            );

            Assert.Equal(ErrorCode.UnknownMemberId, response.Topics[0].Partitions[0].ErrorCode);
        });

    [Fact]
    public Task A_replacement_repairs_a_corrupt_object_before_it_deletes_the_replicas() =>
        SimulateAsync(async () =>
        {
            await StartStandaloneAsync();
            await Cluster.ProduceAsync(Output.Topic, "intact");
            var backup = await BackUpAsync();
            foreach (
                var (_, content) in Store.Objects.Where(static each =>
                    each.Key.EndsWith(".log", StringComparison.Ordinal)
                )
            )
                content[content.Length / 2] ^= 1;

            await RestoreAsync(backup, new(Output.Topic, Replace: true));

            Assert.Equal(["intact"], await ReadAsync());
        });

    [Fact]
    public Task A_standalone_broker_names_the_transactions_that_a_replacement_drops() =>
        SimulateAsync(async () =>
        {
            await StartStandaloneAsync();
            await Cluster.ProduceAsync(Output.Topic);
            var backup = await BackUpAsync();
            var beforeMs = Clock.GetUtcNow().ToUnixTimeMilliseconds();
            var producer = NewProducer(isV2: true);
            await producer.InitAsync();
            await RunAsync(producer, "dropped", commits: true);

            var receipt = await RestoreAsync(backup, new(Output.Topic, Before: beforeMs, Replace: true));

            Assert.Contains("billing", string.Concat(receipt.Warnings ?? []), StringComparison.Ordinal);
        });

    [Fact]
    public Task Offset_0_has_the_metadata_by_which_kafka_node_recognizes_it() =>
        SimulateAsync(async () =>
        {
            await StartStandaloneAsync();
            await Cluster.Operator.CommitAsync("g", Output, 0);

            using var client = Cluster[1].Connect();
            var response = await client.RoundTripAsync<OffsetFetchRequest, OffsetFetchResponse>(
                new() { GroupId = "g", Topics = [new() { Name = Output.Topic, PartitionIndexes = [0] }] },
                1
            );

            Assert.Equal(" ", response.Topics[0].Partitions[0].Metadata);
        });

    [Fact]
    public Task Retention_pauses_after_a_restore_and_then_the_rewound_group_gets_the_log_start() =>
        SimulateAsync(
            async () =>
            {
                await StartStandaloneAsync();
                await Cluster.ProduceAsync(Output.Topic);
                await Cluster.Operator.CommitAsync("g", Output, 0);
                await CurrentWorld.DelayAsync(TimeSpan.FromMinutes(15));
                var configs = new Dictionary<string, string>
                {
                    [TopicConfigs.RetentionMs] = "600000",
                    [TopicConfigs.SegmentMs] = "1000",
                };
                await RestoreAsync(await BackUpAsync(), new(Output.Topic, Replace: true, Configs: configs));

                await CurrentWorld.DelayAsync(TimeSpan.FromMinutes(16));
                Assert.Single(await ReadAsync());
                for (var check = 0; check < 4; check++)
                {
                    await Cluster.ProduceAsync(Output.Topic);
                    await CurrentWorld.DelayAsync(TimeSpan.FromMinutes(5));
                }

                await CurrentWorld.DelayAsync(TimeSpan.FromMinutes(16));
                Assert.Empty(await ReadAsync());
                Assert.Equal(5, (await Cluster.Operator.FetchOffsetAsync("g", Output)).CommittedOffset);
            },
            durationMax: TimeSpan.FromHours(2)
        );

    [Fact]
    public Task A_restore_restarts_the_retention_of_offsets() =>
        SimulateAsync(async () =>
        {
            Alter = static options =>
            {
                options.Groups["offsets.retention.minutes"] = "1";
                options.Groups["offsets.retention.check.interval.ms"] = "1000";
            };
            await StartStandaloneAsync();
            await Cluster.Operator.CommitAsync("g", Output, await Cluster.ProduceAsync(Output.Topic));
            var backup = await BackUpAsync();
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(45));

            await RestoreAsync(backup, new(Output.Topic, Replace: true));
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(45));

            Assert.Equal(0, (await Cluster.Operator.FetchOffsetAsync("g", Output)).CommittedOffset);
        });

    [Fact]
    public Task An_excluded_topic_keeps_its_offsets_for_longer_than_a_deleted_topic() =>
        SimulateAsync(async () =>
        {
            Alter = static options =>
            {
                options.Tiering.DeleteDelay = TimeSpan.FromSeconds(1);
                options.Groups["offsets.retention.check.interval.ms"] = "1000";
            };
            await StartStandaloneAsync();
            await Cluster.Operator.CommitAsync("g", Output, await Cluster.ProduceAsync(Output.Topic));
            var backup = await BackUpAsync();
            Cluster.Kill(1);
            Cluster.Wipe(1);
            await StartBrokerAsync(1);
            await EventuallyAsync(async () =>
                await Api.RestoreAsync(backup, new RestoreRequest(ExcludedTopics: [Output.Topic])) is not null
            );
            await CurrentWorld.DelayAsync(TimeSpan.FromMinutes(2));

            await RestoreAsync(backup, new(Output.Topic));

            Assert.Equal(0, (await Cluster.Operator.FetchOffsetAsync("g", Output)).CommittedOffset);
        });

    [Fact]
    public Task A_replacement_needs_acceptance_if_uploads_were_paused_after_the_restore_point() =>
        SimulateAsync(async () =>
        {
            await StartStandaloneAsync();
            await Cluster.ProduceAsync(Output.Topic);
            var (backup, beforeMs) = (await BackUpAsync(), Clock.GetUtcNow().ToUnixTimeMilliseconds());
            await Cluster.Operator.SetConfigAsync(
                ConfigResourceType.Topic,
                Output.Topic,
                "remote.log.copy.disable",
                "true"
            );
            await Cluster.ProduceAsync(Output.Topic, "only copy");

            Assert.Null(
                await Api.RestoreAsync(backup, new TopicRestoreRequest(Output.Topic, Before: beforeMs, Replace: true))
            );

            Assert.Contains("disable uploads", Api.LastError, StringComparison.Ordinal);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task An_offset_that_a_restore_has_rewound_follows_a_later_trim(bool isElecting) =>
        SimulateAsync(async () =>
        {
            HasBucket = true;
            await StartAsync(Safe, Safe, isV2: true);
            await Cluster.ProduceAsync(Output.Topic);
            var backup = await BackUpAsync();
            var beforeMs = Clock.GetUtcNow().ToUnixTimeMilliseconds();
            await Cluster.Operator.CommitAsync("g", Output, await Cluster.ProduceAsync(Output.Topic, "lost") + 1);
            await RestoreAsync(backup, new(Output.Topic, Before: beforeMs, Replace: true));

            var end = await Cluster.ProduceAsync(Output.Topic, "expired") + 1;
            await Cluster.Operator.TrimAsync(Output, end);
            if (isElecting)
            {
                var leader = Cluster.LeaderOf(Output.Topic)!.Node.Identity.Node.Value;
                int[] others = [.. Enumerable.Range(1, 5).Except([leader]).Take(3)];
                await Cluster.MoveAsync(new(TopicNames.ConsumerOffsets, 0), others);
                await Cluster.Operator.ListOffsetAsync("g", Output); // finds the new coordinator
                Cluster.Kill(leader);
            }

            Assert.Equal(end, (await Cluster.Operator.FetchOffsetAsync("g", Output)).CommittedOffset);
        });

    [Fact]
    public Task An_offset_that_a_restore_has_kept_follows_a_later_trim() =>
        SimulateAsync(async () =>
        {
            await StartStandaloneAsync();
            await Cluster.Operator.CommitAsync("g", Output, await Cluster.ProduceAsync(Output.Topic, "expired"));
            var retained = await Cluster.ProduceAsync(Output.Topic, "retained");
            await RestoreAsync(await BackUpAsync(), new(Output.Topic, Replace: true));

            await Cluster.Operator.TrimAsync(Output, retained);

            Assert.Equal(retained, (await Cluster.Operator.FetchOffsetAsync("g", Output)).CommittedOffset);
        });

    [Fact]
    public Task The_restore_of_a_deleted_topic_warns_of_partial_transactions() =>
        SimulateAsync(async () =>
        {
            HasBucket = true;
            await RunAsync(await StartAsync(Safe, Safe, isV2: true), "a", commits: true);
            var backup = await BackUpAsync();
            await Cluster.Operator.TryDeleteTopicAsync(Output.Topic);

            var receipt = await RestoreAsync(backup, new(Output.Topic));

            Assert.Contains("cannot be listed", string.Concat(receipt.Warnings ?? []), StringComparison.Ordinal);
        });

    [Fact]
    public Task A_replacement_names_the_committed_transactions_that_it_drops() =>
        SimulateAsync(async () =>
        {
            HasBucket = true;
            var producer = await StartAsync(Doomed, Safe, isV2: true);
            await Cluster.ProduceAsync(Output.Topic);
            var backup = await BackUpAsync();
            await RunAsync(producer, "dropped", commits: true, () => Cluster.LoseAsync(4, 5));

            var receipt = await RestoreAsync(backup, new(Output.Topic, Replace: true, Accept: [$"{Output}"]));

            Assert.Contains(receipt.Warnings ?? [], static each =>
                each.EndsWith("may lack records: billing.", StringComparison.Ordinal)
            );
        });
}
