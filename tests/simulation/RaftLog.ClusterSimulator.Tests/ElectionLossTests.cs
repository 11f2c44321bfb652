using System.Text.Json;
using RaftLog.Admin.Models;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>The transactions and records that an unclean election keeps (ADR 0013, ADR 0048).</summary>
public sealed class ElectionLossTests : RecoveryScenario
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_commit_during_the_outage_becomes_visible(bool isV2) =>
        SimulateAsync(async () =>
        {
            var producer = await StartAsync(Doomed, Safe, isV2);
            Assert.True(await RunAsync(producer, "a", commits: true, () => Cluster.LoseAsync(4, 5)));

            var result = await ElectAsync(Output);

            Assert.Equal(["a"], await ReadAsync());
            Assert.EndsWith(
                "committed transactions that may lack records: billing.",
                result.ErrorMessage,
                StringComparison.Ordinal
            );
        });

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public Task A_lost_marker_is_restored_although_the_next_transaction_has_the_opposite_outcome(
        bool isV2,
        bool commits
    ) =>
        SimulateAsync(async () =>
        {
            var producer = await StartAsync(Doomed, Safe, isV2);
            await RunAsync(producer, "earlier", !commits);
            await RunAsync(producer, "open", commits, () => Cluster.StopAsync(3));
            await RunAsync(producer, "lost", !commits, () => Cluster.LoseAsync(4, 5));
            await StartBrokerAsync(3);

            await ElectAsync(Output);

            Assert.Equal([commits ? "open" : "earlier"], await ReadAsync());
        });

    [Fact]
    public Task An_election_waits_for_the_coordinator_of_an_open_transaction() =>
        SimulateAsync(async () =>
        {
            var producer = await StartAsync(Doomed, Doomed, isV2: false);
            await HoldOpenAsync(producer);
            await Cluster.LoseAsync(4, 5);

            var alone = await ElectAsync(Output, ErrorCode.PolicyViolation);
            var all = await ElectAsync(Output, alter: static request => request.TopicPartitions = null);

            Assert.Contains($"unavailable: {Coordinator}.", alone.ErrorMessage, StringComparison.Ordinal);
            Assert.EndsWith("are aborted: billing.", all.ErrorMessage, StringComparison.Ordinal);
            Assert.Empty(await ReadAsync());
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_transaction_that_its_coordinator_has_lost_is_aborted_but_a_slow_new_one_is_not(bool isV2) =>
        SimulateAsync(async () =>
        {
            var producer = await StartAsync(Safe, Doomed, isV2);
            await Cluster.StopAsync(3);
            await HoldOpenAsync(producer);
            await Cluster.LoseAsync(4, 5);
            await StartBrokerAsync(3);

            await ElectAsync(Coordinator);
            Assert.Empty(await ReadAsync());
            await Task.WhenAll(StartBrokerAsync(4), StartBrokerAsync(5));

            Assert.True(
                await RunAsync(NewProducer(isV2), "slow", commits: true, () =>
                    CurrentWorld.DelayAsync(TimeSpan.FromSeconds(15))
                )
            );
            Assert.Equal(["slow"], await ReadAsync());
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task The_loss_begins_at_the_uncommitted_tail_of_a_deposed_leader(bool crashes) =>
        SimulateAsync(async () =>
        {
            await StartAsync(Doomed, Safe, isV2: true);
            await Cluster.ProduceAsync(Output.Topic);
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(10));
            Cluster.CutOff(3, [4, 5], WaitTimeout);
            using var client = Cluster[3].Connect();
            Assert.NotEqual(
                ErrorCode.None,
                (await client.ProduceAsync(Output.Topic, BatchOf("uncommitted"))).ErrorCode
            );
            Assert.Equal(1, await Cluster.ProduceAsync(Output.Topic));
            await Cluster.LoseAsync(4, 5);
            if (crashes)
            {
                Cluster.Kill(3);
                await StartBrokerAsync(3);
            }

            var result = await ElectAsync(Output);

            Assert.Equal("Records starting at offset 1 may be lost.", result.ErrorMessage);
            Assert.Equal(["value", "uncommitted"], await ReadAsync());
            Assert.Equal(2, Cluster.Image(3).TopicsByName[Output.Topic].BranchOf(0).Tail?.End);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task An_election_stops_if_the_backup_has_more_records_and_its_advice_restores_them(bool isAll) =>
        SimulateAsync(async () =>
        {
            var backup = await LoseBackedUpRecordAsync();

            var result = await ElectAsync(Output, ErrorCode.PolicyViolation, request =>
                request.TopicPartitions = isAll ? null : request.TopicPartitions
            );

            Assert.Contains(
                "offsets 1 to 1, which the backup has. Restore them instead: 'raftlog topic restore out --replace --accept out-0'",
                result.ErrorMessage,
                StringComparison.Ordinal
            );
            await RestoreAsync(backup, new(Output.Topic, Replace: true, Accept: [$"{Output}"]));
            Assert.Equal(["shared", "backed up"], await ReadAsync());
        });

    [Fact]
    public Task An_elected_coordinator_gives_consumers_no_offset_below_the_log_start() =>
        SimulateAsync(async () =>
        {
            var offsets = new TopicPartition(TopicNames.ConsumerOffsets, 0);
            await StartAsync([1, 2], Safe, isV2: true);
            await Cluster.Operator.CommitAsync("g", Output, 0);
            await Cluster.MoveAsync(offsets, Doomed);
            await Cluster.StopAsync(3);
            var end = await Cluster.ProduceAsync(Output.Topic) + 1;
            await Cluster.Operator.CommitAsync("g", Output, end);
            await Cluster.Operator.TrimAsync(Output, end);
            await Cluster.LoseAsync(4, 5);
            await StartBrokerAsync(3);

            await ElectAsync(offsets);

            Assert.Equal(end, (await Cluster.Operator.FetchOffsetAsync("g", Output)).CommittedOffset);
            await Task.WhenAll(StartBrokerAsync(4), StartBrokerAsync(5));
            await Cluster.Operator.CommitAsync("later", Output, 0);
            Assert.Equal(end, (await Cluster.Operator.FetchOffsetAsync("later", Output)).CommittedOffset);

            // Kafka's rule applies to a topic that no recovery has touched.
            var created = new TopicPartition("created", 0);
            await Cluster.Operator.CreateTopicAsync(created.Topic, partitions: 1, replicas: 1);
            await Cluster.Operator.TrimAsync(created, await Cluster.ProduceAsync(created.Topic) + 1);
            await Cluster.Operator.CommitAsync("later", created, 0);
            Assert.Equal(0, (await Cluster.Operator.FetchOffsetAsync("later", created)).CommittedOffset);
        });

    [Fact]
    public Task While_a_move_waits_for_in_sync_replicas_offsets_are_listed_but_no_consumer_starts() =>
        SimulateAsync(async () =>
        {
            var offsets = new TopicPartition(TopicNames.ConsumerOffsets, 0);
            await StartAsync(Doomed, Safe, isV2: true);
            var end = await Cluster.ProduceAsync(Output.Topic) + 1;
            await Cluster.Operator.CommitAsync("g", Output, end);
            await Cluster.MoveAsync(offsets, Doomed);
            await Cluster.LoseAsync(4, 5);

            await ElectAsync(Output);
            await ElectAsync(offsets);

            using var client = Cluster[3].Connect();
            var listed = await client.RoundTripAsync<ListGroupsRequest, ListGroupsResponse>(new(), 4);
            Assert.True(listed is { Groups: [_] } or { ErrorCode: ErrorCode.CoordinatorLoadInProgress });
            Assert.Equal(end, await Cluster.Operator.ListOffsetAsync("g", Output));
            var start = Cluster.Operator.FetchOffsetAsync("g", Output);
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(3));
            Assert.False(start.IsCompleted);
            await Task.WhenAll(StartBrokerAsync(4), StartBrokerAsync(5));
            Assert.Equal(end, (await start).CommittedOffset);
        });

    [Fact]
    public Task An_election_says_that_compacted_commits_cannot_be_listed() =>
        SimulateAsync(async () =>
        {
            var producer = await StartAsync(Doomed, Safe, isV2: true);
            await Cluster.StopAsync(3);
            await RunAsync(producer, "lost", commits: true);
            await Cluster.Operator.SetConfigAsync(
                ConfigResourceType.Topic,
                Coordinator.Topic,
                "max.compaction.lag.ms",
                "1000"
            );
            await CurrentWorld.DelayAsync(TimeSpan.FromMinutes(1));
            await Cluster.LoseAsync(4, 5);
            await StartBrokerAsync(3);

            var result = await ElectAsync(Output);

            Assert.EndsWith(ElectionLoss.CompactedCommits, result.ErrorMessage, StringComparison.Ordinal);
        });

    [Fact]
    public Task A_client_that_knows_the_new_branch_cannot_commit_a_lost_position() =>
        SimulateAsync(async () =>
        {
            await StartAsync(Doomed, Safe, isV2: true);
            await Cluster.Operator.CommitAsync("g", Output, 0);
            await Cluster.MoveAsync(new(TopicNames.ConsumerOffsets, 0), Safe);
            await Cluster.StopAsync(3);
            var lost = await Cluster.ProduceAsync(Output.Topic, "lost") + 1;
            await Cluster.LoseAsync(4, 5);
            await StartBrokerAsync(3);
            await Cluster.Operator.CommitAsync("g", Output, lost);
            await ElectAsync(Output);
            await EventuallyAsync(async () =>
                (await Cluster.Operator.FetchOffsetAsync("g", Output)).CommittedOffset == 0
            );

            Assert.Equal(ErrorCode.OffsetOutOfRange, (await Cluster.Operator.CommitAsync("g", Output, lost)).Error());

            await Task.WhenAll(StartBrokerAsync(4), StartBrokerAsync(5));
            var end = await Cluster.ProduceAsync(Output.Topic, "new") + 1;
            Assert.Equal(ErrorCode.None, (await Cluster.Operator.CommitAsync("g", Output, end)).Error());
        });

    [Fact]
    public Task The_first_commit_of_a_member_that_has_read_lost_records_is_moved() =>
        SimulateAsync(async () =>
        {
            await StartAsync(Doomed, Safe, isV2: true);
            var member = new ClassicMember(Cluster.NewClient("member"), "g", Output.Topic);
            await Cluster.Operator.CommitAsync("other", Output, 0);
            await Cluster.MoveAsync(new(TopicNames.ConsumerOffsets, 0), Safe);
            await member.JoinAsync();
            var assignment = member.KeepAssignmentAsync();
            var shared = await Cluster.ProduceAsync(Output.Topic, "shared") + 1;
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(1));
            await Cluster.StopAsync(3);
            var lost = await Cluster.ProduceAsync(Output.Topic, "lost") + 1;
            await Cluster.LoseAsync(4, 5);
            await StartBrokerAsync(3);
            await ElectAsync(Output);
            await Task.WhenAll(StartBrokerAsync(4), StartBrokerAsync(5));
            await Cluster.ProduceAsync(Output.Topic, "new");
            Assert.False(assignment.IsCompleted);
            Assert.Equal(-1, (await Cluster.Operator.FetchOffsetAsync("g", Output)).CommittedOffset);

            var commit = new OffsetCommitRequest
            {
                GroupId = "g",
                MemberId = member.Id,
                GenerationIdOrMemberEpoch = member.Generation,
                Topics = [new() { Name = Output.Topic, Partitions = [new() { CommittedOffset = lost }] }],
            };
            await member.Client.CallAsync<OffsetCommitResponse>(member.Coordinator, commit, 9);

            Assert.Equal(shared, (await Cluster.Operator.FetchOffsetAsync("g", Output)).CommittedOffset);
            await assignment.WithTimeoutAsync();
        });

    [Fact]
    public Task An_elected_coordinator_accepts_the_first_commit_of_a_new_consumer_protocol_member() =>
        SimulateAsync(async () =>
        {
            var offsets = new TopicPartition(TopicNames.ConsumerOffsets, 0);
            await StartAsync([1, 2], Safe, isV2: true);
            await Cluster.Operator.CommitAsync("g", Output, 0);
            await Cluster.MoveAsync(offsets, Doomed);
            await Cluster.LoseAsync(4, 5);
            await ElectAsync(offsets);
            await Task.WhenAll(StartBrokerAsync(4), StartBrokerAsync(5));
            var member = new ConsumerProtocolMember(Cluster.NewClient("member"), "g", Output.Topic);
            await member.JoinAsync();

            var commit = new OffsetCommitRequest
            {
                GroupId = "g",
                MemberId = member.Id,
                GenerationIdOrMemberEpoch = member.Generation,
                Topics = [new() { Name = Output.Topic, Partitions = [new()] }],
            };
            var response = await member.Client.CallAsync<OffsetCommitResponse>(member.Coordinator, commit, 9);

            Assert.Equal(ErrorCode.None, response.Topics[0].Partitions[0].ErrorCode);
        });

    [Fact]
    public Task An_elected_coordinator_lets_the_members_that_it_has_missed_rejoin() =>
        SimulateAsync(async () =>
        {
            var offsets = new TopicPartition(TopicNames.ConsumerOffsets, 0);
            await StartAsync([1, 2], Safe, isV2: true);
            await Cluster.Operator.CommitAsync("g", Output, 0);
            await Cluster.MoveAsync(offsets, Doomed);
            var (first, second) = (NewMember(), NewMember());
            await first.JoinAsync();
            await Cluster.StopAsync(3);
            await second.JoinAsync();
            await Cluster.LoseAsync(4, 5);
            await StartBrokerAsync(3);
            await ElectAsync(offsets);
            Assert.Equal(0, (await Cluster.Operator.FetchOffsetAsync("g", Output)).CommittedOffset);
            await Task.WhenAll(StartBrokerAsync(4), StartBrokerAsync(5));

            await second.KeepAssignmentAsync();

            // The member was told to rejoin. FENCED_INSTANCE_ID would have left its id.
            Assert.True(second.HasNoIdentity);
            var worker = new ShareGroupHeartbeatRequest
            {
                GroupId = "lost",
                MemberId = "m",
                MemberEpoch = 1,
            };
            var response = await second.Client.CallAsync<ShareGroupHeartbeatResponse>(second.Coordinator, worker, 1);
            Assert.Equal(ErrorCode.UnknownMemberId, response.ErrorCode);

            ClassicMember NewMember() => new(Cluster.NewClient("member"), "g", Output.Topic) { InstanceId = "pod-0" };
        });

    [Fact]
    public Task A_deposed_leaders_longer_log_does_not_hide_the_loss_of_backed_up_records() =>
        SimulateAsync(async () =>
        {
            (HasBucket, Alter) = (true, static options => options.Tiering.DeleteDelay = TimeSpan.FromSeconds(10));
            await StartAsync(Doomed, Safe, isV2: true);
            await Cluster.EverywhereAsync(Output.Topic, static each =>
                each is { Leader.Value: 3, State.InSync.Length: 3 }
            );
            await Cluster.ProduceAsync(Output.Topic, "shared");
            Cluster.CutOff(3, [4, 5], TimeSpan.FromSeconds(5));
            using var deposed = Cluster[3].Connect();
            _ = deposed.ProduceAsync(Output.Topic, BatchOf("uncommitted", "uncommitted"));
            await CurrentWorld.DelayAsync(TimeSpan.FromMilliseconds(100));
            Cluster.Kill(3);
            await Cluster.ProduceAsync(Output.Topic, "backed up");
            var backup = await BackUpAsync();
            var beforeMs = Clock.GetUtcNow().ToUnixTimeMilliseconds();
            await Cluster.LoseAsync(4, 5);
            await StartBrokerAsync(3);

            var stopped = await ElectAsync(Output, ErrorCode.PolicyViolation);
            await ElectAsync(Output, alter: static request => request.IsForced = true);
            await Task.WhenAll(StartBrokerAsync(4), StartBrokerAsync(5));
            await Cluster.ProduceAsync(Output.Topic, "new");
            await BackUpAsync();
            await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(90));

            Assert.Contains("offsets 1 to 1, which the backup has", stopped.ErrorMessage, StringComparison.Ordinal);
            await RestoreAsync(backup, new(Output.Topic, Before: beforeMs, Replace: true));
            Assert.Equal(["shared", "backed up"], await ReadAsync());
        });

    [Fact]
    public Task An_election_stops_if_only_the_backup_has_the_offsets_of_groups() =>
        SimulateAsync(async () =>
        {
            HasBucket = true;
            await StartAsync(Safe, Safe, isV2: true);
            var offsets = new TopicPartition(TopicNames.ConsumerOffsets, 0);
            await Cluster.Operator.CommitAsync("g", Output, 0);
            await Cluster.MoveAsync(offsets, [4]);
            await BackUpAsync();
            await Cluster.LoseAsync(4);
            Cluster.Wipe(4);
            await StartBrokerAsync(4);

            var result = await ElectAsync(offsets, ErrorCode.PolicyViolation);

            Assert.Contains("To save the groups' offsets", result.ErrorMessage, StringComparison.Ordinal);
        });

    [Fact]
    public Task A_consumer_with_assigned_partitions_can_commit_after_its_coordinator_has_restarted() =>
        SimulateAsync(async () =>
        {
            await StartStandaloneAsync();
            await Cluster.ProduceAsync(Output.Topic);
            var (backup, beforeMs) = (await BackUpAsync(), Clock.GetUtcNow().ToUnixTimeMilliseconds());
            await Cluster.Operator.CommitAsync("g", Output, await Cluster.ProduceAsync(Output.Topic, "lost") + 1);
            await RestoreAsync(backup, new(Output.Topic, Before: beforeMs, Replace: true));
            Assert.Equal(1, (await Cluster.Operator.FetchOffsetAsync("g", Output)).CommittedOffset);
            await Cluster.StopAsync(1);
            await StartBrokerAsync(1);

            var end = await Cluster.ProduceAsync(Output.Topic, "new") + 1;

            Assert.Equal(
                ErrorCode.OffsetOutOfRange,
                (await Cluster.Operator.CommitAsync("g", Output, end + 1)).Error()
            );
            Assert.Equal(ErrorCode.None, (await Cluster.Operator.CommitAsync("g", Output, end)).Error());
        });

    [Fact]
    public Task A_forced_election_leaves_the_lost_records_in_the_backup() =>
        SimulateAsync(async () =>
        {
            var backup = await LoseBackedUpRecordAsync();
            var beforeMs = Clock.GetUtcNow().ToUnixTimeMilliseconds();

            await ElectAsync(Output, alter: static request => request.IsForced = true);
            await Task.WhenAll(StartBrokerAsync(4), StartBrokerAsync(5));
            await Cluster.ProduceAsync(Output.Topic, "new");
            await BackUpAsync();

            Assert.Equal(["shared", "new"], await ReadAsync());
            await RestoreAsync(backup, new(Output.Topic, Before: beforeMs, Replace: true));
            Assert.Equal(["shared", "backed up"], await ReadAsync());
        });

    [Fact]
    public Task Commits_whose_coordinator_is_lost_too_are_reported_as_unknown() =>
        SimulateAsync(async () =>
        {
            HasBucket = true;
            var producer = await StartAsync(Doomed, Doomed, isV2: true);
            await Cluster.ProduceAsync(Output.Topic);
            var backup = await BackUpAsync();
            await Cluster.StopAsync(3);
            await RunAsync(producer, "lost", commits: true);
            await Cluster.LoseAsync(4, 5);
            await StartBrokerAsync(3);

            var receipt = await RestoreAsync(backup, new(Output.Topic, Replace: true, Accept: [$"{Output}"]));
            var result = await ElectAsync(Coordinator);

            Assert.Contains("cannot be listed", string.Concat(receipt.Warnings ?? []), StringComparison.Ordinal);
            Assert.Contains("cannot be listed", result.ErrorMessage, StringComparison.Ordinal);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task An_elected_coordinator_completes_its_commit_and_no_later_transaction(bool hasLostNext) =>
        SimulateAsync(async () =>
        {
            var producer = await StartAsync([1], Doomed, isV2: false);
            await RunAsync(producer, "committed", commits: true, () => Cluster.StopAsync(1));
            await Cluster.StopAsync(3);
            if (hasLostNext)
            {
                await StartBrokerAsync(1);
                await HoldOpenAsync(producer);
            }

            Cluster.Kill(4, 5);
            await Task.WhenAll(StartBrokerAsync(3), hasLostNext ? Task.CompletedTask : StartBrokerAsync(1));
            await Cluster.ElectUncleanAsync(Coordinator.Topic);
            await Task.WhenAll(StartBrokerAsync(4), StartBrokerAsync(5));

            Assert.Equal(["committed"], await ReadAsync());
        });

    [Fact]
    public Task A_lost_schema_gets_its_id_back_and_no_other_schema_does() =>
        SimulateAsync(async () =>
        {
            await StartAsync(Safe, Safe, isV2: true);
            await RegisterAsync("int");
            await Cluster.MoveAsync(new(TopicNames.Schemas, 0), Doomed);
            await Cluster.StopAsync(3);
            var (first, second) = (await RegisterAsync("string"), await RegisterAsync("long"));
            await Cluster.LoseAsync(4, 5);
            await StartBrokerAsync(3);

            await ElectAsync(new(TopicNames.Schemas, 0));
            await Task.WhenAll(StartBrokerAsync(4), StartBrokerAsync(5));

            Assert.Equal(first, await RegisterAsync("string"));
            Assert.True(await RegisterAsync("bytes") > second);
            Assert.Equal(second, await RegisterAsync("long"));
        });

    [Fact]
    public Task An_election_stops_if_the_backup_cannot_be_read() =>
        SimulateAsync(async () =>
        {
            await LoseBackedUpRecordAsync();
            Store.Intercept = static (_, _, cancellationToken) =>
                new TaskCompletionSource().Task.WaitAsync(cancellationToken);

            var result = await ElectAsync(Output, ErrorCode.PolicyViolation);

            Assert.Contains("cannot be read", result.ErrorMessage, StringComparison.Ordinal);
        });

    [Fact]
    public Task A_manifest_that_an_election_has_shortened_is_not_reported_as_lost() =>
        SimulateAsync(async () =>
        {
            var backup = await LoseBackedUpRecordAsync();
            await ElectAsync(Output, alter: static request => request.IsForced = true);
            await Task.WhenAll(StartBrokerAsync(4), StartBrokerAsync(5));

            for (var second = 0; second < 120; second++)
            {
                var detail = await Api.GetAsync<BackupDetail>($"backups/{backup}");
                Assert.DoesNotContain(
                    "manifest is lost",
                    JsonSerializer.Serialize(detail, ApiJson.Default.BackupDetail),
                    StringComparison.Ordinal
                );
                await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(1));
            }
        });
}
