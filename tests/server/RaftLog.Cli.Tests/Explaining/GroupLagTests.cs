using RaftLog.Cli.Tests.Operating;
using RaftLog.Primitives;
using RaftLog.Protocol.Messages;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Cli.Tests.Explaining;

/// <summary>Each test makes a group lag for a different reason.</summary>
[Slow(SlowBecause.RealTime)]
public class GroupLagTests(LiveCluster live)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_group_without_members_is_explained_in_text_output()
    {
        var scene = await CliScenario.SetAsync(live);
        await ExplainOutput.ByAsync(scene.Shell, $"group {scene.Billing}", "noMembers");

        var told = await scene.Shell.UntilAsync($"explain group {scene.Billing} --for 100ms", static outcome =>
            outcome.Lines.Length == 9 && outcome.Error.Length == 0
        );

        Assert.Equal(
            scene.Own(
                "Group 'billing' is behind in 3 of 3 partitions, with a lag of 3 records. In 100 ms it committed 0 records/s, while producers wrote 0 records/s."
            ),
            told.Lines[0]
        );
        Assert.Equal(
            [
                "warning: The group has no members, and is not committing offsets.",
                scene.Own("  why: The group is 3 records behind in orders-0, orders-1 and orders-2."),
            ],
            told.Lines[1..3]
        );
        Assert.Matches(@"^       The oldest unconsumed record is [\d.]+ h old\.$", told.Lines[3]);
        Assert.Equal(
            [
                "TOPIC PARTITION OFFSET LAG READ-PER-SECOND WRITTEN-PER-SECOND CLIENT-ID",
                scene.Own("orders 0 1 1 0 0 -"),
            ],
            told.Rows[5..7]
        );
    }

    [Fact]
    public async Task Membership_changes_are_shown_to_users_authorized_to_read_the_log()
    {
        await using var own = await LiveCluster.StartAsync(1);
        var scene = await CliScenario.SetAsync(own);
        var alice = await OperatorScenario.AliceAsync(scene);
        foreach (var what in (string[])["--cluster", "--topic orders", "--group billing"])
            await scene.DoAsync($"acl add --user alice --operation describe {what}");
        foreach (var (group, clientId) in ((string, string)[])[(scene.Billing, "worker"), (scene.Payments, "other")])
        {
            await using var client = own.NewClient(clientId);
            await using var consumer = client.CreateConsumer(
                new ConsumerOptions<string, byte[]>
                {
                    GroupId = group,
                    Topics = [scene.Orders],
                    AckMode = AckMode.Explicit,
                }
            );
            await consumer.ReadAsync(Ct).FirstAsync(Ct);
        }

        var told = await ExplainOutput.ByAsync(scene.Shell, $"group {scene.Billing}", "noMembers", static seen =>
            seen.Evidence.Contains(" left (", StringComparison.Ordinal)
        );
        var screened = await ExplainOutput.ByAsync(alice, $"group {scene.Billing}", "noMembers");

        Assert.Matches(
            $@"Z Group {scene.Billing}: client worker at 127.0.0.1 joined, .*Z Group {scene.Billing}: client worker at 127.0.0.1 left",
            told.Evidence
        );
        Assert.DoesNotMatch("client other|: rebalance", told.Evidence);
        Assert.DoesNotContain("worker", screened.Evidence, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_whose_fetches_are_denied()
    {
        var scene = await CliScenario.SetAsync(live);
        await OperatorScenario.AliceAsync(scene, "secret");
        await scene.DoAsync("acl add --user alice --operation describe --topic orders");
        await scene.DoAsync("acl add --user alice --operation read --group billing");
        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = live.LoginServers,
                ClientId = "worker",
                Sasl = new SaslOptions { Username = scene.Own("alice"), Password = "secret" },
            }
        );
        await using var consumer = client.CreateConsumer(
            new ConsumerOptions<string, byte[]> { GroupId = scene.Billing, Topics = [scene.Orders] }
        );
        await using var worker = BackgroundProgram.Retrying(end => consumer.ReadAsync(end).CountAsync(end).AsTask());

        var seen = await ExplainOutput.ByAsync(scene.Shell, $"group {scene.Billing} --for 1s", "fetchDenied");

        Assert.StartsWith(
            $"Member 'worker' at 127.0.0.1 is not authorized to read {scene.Orders}-",
            seen.Problem,
            StringComparison.Ordinal
        );
        Assert.Contains("describe", (await scene.Shell.DoAsync(seen.Command)).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_legacy_consumer_that_cannot_read_its_next_batch()
    {
        await using var open = await LiveCluster.StartAsync(1, allowsEveryoneIfNoAcl: true);
        var scene = new CliScenario(open);
        await scene.DoAsync("topic create orders -p 1");
        await scene.Shell.DoAsync($"produce {scene.Orders} -z zstd", new string('x', 1000));
        await open.Client.Admin.AlterGroupOffsetsAsync(
            scene.Billing,
            new Dictionary<TopicPartition, long> { [new(scene.Orders, 0)] = 0 },
            TestContext.Current.CancellationToken
        );
        using var legacy = await RawClient.ConnectAsync(open.Cluster[1].Server!.KafkaEndpoints[0]);
        await using var worker = BackgroundProgram.Retrying(async end =>
        {
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
            while (await timer.WaitForNextTickAsync(end))
                await legacy.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch(scene.Orders, 0, 0), 2);
        });

        var seen = await ExplainOutput.ByAsync(scene.Shell, $"group {scene.Billing} --for 1s", "fetchVersionTooOld");

        Assert.Contains("zstd", seen.Evidence, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_transaction_that_stays_open()
    {
        var scene = await CliScenario.SetAsync(live);
        await live.Client.Admin.AlterGroupOffsetsAsync(
            scene.Billing,
            Enumerable.Range(0, 3).ToDictionary(p => new TopicPartition(scene.Orders, p), static _ => 2L),
            Ct
        );
        await using var openTransaction = await OperatorScenario.OpenTransactionAsync(scene);

        var seen = await ExplainOutput.ByAsync(scene.Shell, $"group {scene.Billing}", "openTransaction", static seen =>
            seen.Command.StartsWith("txn describe", StringComparison.Ordinal)
        );

        Assert.Equal(
            scene.Own("Transaction 'payments' blocks read_committed consumers of orders-0 at offset 2."),
            seen.Problem
        );
        Assert.Contains("Its timeout of 10 min aborts it in", seen.Evidence, StringComparison.Ordinal);
        await ExplainOutput.ByAsync(scene.Shell, $"partition {scene.Orders}-0", "openTransaction", other =>
            other.Problem == seen.Problem
        );

        // A group whose offset is past the open transaction is not blocked by it.
        await scene.DoAsync("produce orders -p 0", "later\nstill later\n");
        await live.Client.Admin.AlterGroupOffsetsAsync(
            scene.Payments,
            new Dictionary<TopicPartition, long> { [new(scene.Orders, 0)] = 3 },
            Ct
        );
        await ExplainOutput.UntilAsync(scene.Shell, $"group {scene.Payments}", static seen =>
            seen.Codes is ["noMembers"]
        );

        await scene.Shell.DoAsync($"{seen.AdvisedCommand} --yes");
        await live.Client.Admin.AlterGroupOffsetsAsync(
            scene.Billing,
            new Dictionary<TopicPartition, long> { [new(scene.Orders, 0)] = 5 },
            Ct
        );

        // The transaction marker leaves a harmless lag of 1.
        await ExplainOutput.WellAsync(
            scene.Shell,
            $"group {scene.Billing}",
            "has consumed all records. Its lag of 1 counts offsets that consumers never receive"
        );
    }

    [Fact]
    public async Task A_record_that_is_tried_again_and_again()
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Orders);
        await scene.DoAsync("produce orders", "good\ngood\npoison\ngood\n");
        var worker = BackgroundProgram.Member(
            scene,
            scene.Orders,
            "worker",
            acks: AckMode.Explicit,
            read: async (consumer, end) =>
            {
                using var backOff = new PeriodicTimer(TimeSpan.FromMilliseconds(30));
                await foreach (var record in consumer.ReadAsync(end))
                {
                    if (record.Value is [(byte)'g', ..])
                        consumer.Acknowledge(record);
                    else if (await backOff.WaitForNextTickAsync(end))
                        await SeekAsync(consumer, record, end);
                }
            }
        );
        ExplainOutput seen;
        await using (worker)
            seen = await ExplainOutput.ByAsync(
                scene.Shell,
                $"group {scene.Billing} --for 1s",
                "poisonRecord",
                static seen => seen.Figures[0].GetProperty("offset").ToString() == "2"
            );

        Assert.Equal(
            scene.Own("The group keeps retrying a record of orders-0, at or shortly after offset 2."),
            seen.Problem
        );
        Assert.Matches(
            @"^(A consumer|Member 'worker' at 127.0.0.1) fetched that offset \d+ times in 1 s",
            seen.Evidence
        );
        Assert.Contains("poison", (await scene.Shell.DoAsync(seen.Command)).Out, StringComparison.Ordinal);
        await scene.Shell.DoAsync($"{seen.AdvisedCommand} --yes");
        await using var repaired = BackgroundProgram.Member(scene, scene.Orders, "worker", BackgroundProgram.Reads());
        await ExplainOutput.WellAsync(scene.Shell, $"group {scene.Billing}", "has consumed all records.");

        static async Task SeekAsync(
            Consumer<string, byte[]> consumer,
            ConsumedRecord<string, byte[]> record,
            CancellationToken end
        )
        {
            await consumer.CommitAsync(end);
            await consumer.SeekAsync(
                record.Topic,
                Client.Position.AtOffsets(new Dictionary<int, long> { [0] = record.Offset }),
                end
            );
        }
    }

    [Fact]
    public async Task A_record_that_is_never_done_while_other_partitions_go_on()
    {
        var scene = await CliScenario.SetAsync(live);
        await using var worker = BackgroundProgram.Member(
            scene,
            scene.Orders,
            "worker",
            acks: AckMode.Explicit,
            read: async (consumer, end) =>
            {
                await foreach (var record in consumer.ReadAsync(end))
                {
                    if (record.Partition != 2)
                        consumer.Acknowledge(record);
                }
            }
        );

        var idle = await ExplainOutput.ByAsync(scene.Shell, $"group {scene.Billing}", "memberStuck", seen =>
            seen.Problem.Contains($"committed in {scene.Orders}-2 for", StringComparison.Ordinal)
        );
        await using var shop = BackgroundProgram.Producer(scene, scene.Orders, partitions: 2);
        var busy = await ExplainOutput.ByAsync(
            scene.Shell,
            $"group {scene.Billing} --for 1s",
            "poisonRecord",
            static seen => seen.Problem.EndsWith("-2.", StringComparison.Ordinal)
        );

        Assert.Equal(scene.Own("The group is waiting or stuck at the record at offset 1 of orders-2."), busy.Problem);
        Assert.All([idle, busy], static seen => Assert.Contains("retry topic", seen.Advice, StringComparison.Ordinal));
        Assert.Equal(idle.Command, busy.Command);
        Assert.Contains("order 5", (await scene.Shell.DoAsync(busy.Command)).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Neither_rare_commits_nor_other_readers_make_a_record_poison()
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Orders);
        await live.Client.Admin.AlterGroupOffsetsAsync(
            scene.Billing,
            new Dictionary<TopicPartition, long> { [new(scene.Orders, 0)] = 0 },
            Ct
        );
        await scene.DoAsync("produce orders", "first\n");
        await using var shop = BackgroundProgram.Producer(scene, scene.Orders, partitions: 1);
        await using var first = BackgroundProgram.Follower(scene, scene.Orders);
        await using var second = BackgroundProgram.Follower(scene, scene.Orders);
        await using var third = BackgroundProgram.Follower(scene, scene.Orders);

        Assert.DoesNotContain(
            "poisonRecord",
            (
                await ExplainOutput.UntilAsync(scene.Shell, $"group {scene.Billing}", static seen =>
                    seen.Codes.Contains("noMembers")
                )
            ).Codes
        );

        await using var streams = BackgroundProgram.Member(
            scene,
            scene.Orders,
            "streams",
            BackgroundProgram.Reads(),
            AckMode.Explicit
        );
        await ExplainOutput.ByAsync(scene.Shell, $"group {scene.Billing} --for 1s", "notCommittedYet");
    }

    [Fact]
    public async Task A_group_with_a_member_for_each_partition_is_not_advised_to_add_one()
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Orders);
        await scene.DoAsync("produce orders", string.Join('\n', Enumerable.Range(0, 2000)));
        await using var slow = BackgroundProgram.Member(
            scene,
            scene.Orders,
            "tortoise",
            BackgroundProgram.Reads(each: TimeSpan.FromMilliseconds(50))
        );

        var seen = await ExplainOutput.ByAsync(scene.Shell, $"group {scene.Billing} --for 1s", "catchingUp");

        Assert.EndsWith("More members would be idle.", seen.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_member_that_is_slower_than_the_other()
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Orders, partitions: 2);
        await using var slow = BackgroundProgram.Member(
            scene,
            scene.Orders,
            "tortoise",
            BackgroundProgram.Reads(each: TimeSpan.FromMilliseconds(200))
        );
        await using var shop = BackgroundProgram.Producer(scene, scene.Orders, partitions: 2);
        var alone = await ExplainOutput.ByAsync(
            scene.Shell,
            $"group {scene.Billing} --for 1s",
            "tooSlow",
            static seen => seen.Evidence.EndsWith("The group has 1 member for 2 partitions.", StringComparison.Ordinal)
        );
        await using var quick = BackgroundProgram.Member(scene, scene.Orders, "hare", BackgroundProgram.Reads());

        var seen = await ExplainOutput.ByAsync(
            scene.Shell,
            $"group {scene.Billing} --for 1s",
            "laggingMember",
            static seen =>
                seen.Problem.StartsWith("Member 'tortoise' at 127.0.0.1 is behind in", StringComparison.Ordinal)
        );

        Assert.StartsWith("Add members", alone.Advice, StringComparison.Ordinal);
        Assert.EndsWith(", while 1 other keeps up.", seen.Problem, StringComparison.Ordinal);
        Assert.Equal(
            ["hare", "tortoise"],
            seen.Figures.Select(static row => row.GetProperty("clientId").GetString()).Order()
        );
    }

    [Fact]
    public async Task A_member_throttled_by_a_quota_is_explained()
    {
        await using var own = await LiveCluster.StartAsync(1);
        var scene = await CliScenario.SetAsync(own);
        await scene.DoAsync("quota set --client-id worker consumer_byte_rate=1KiB");
        await using var shop = BackgroundProgram.Producer(scene, scene.Orders, partitions: 1, bytes: 15_000);
        await using var worker = BackgroundProgram.Member(scene, scene.Orders, "worker", BackgroundProgram.Reads());

        var seen = await ExplainOutput.ByAsync(scene.Shell, $"group {scene.Billing}", "quota");

        Assert.Equal("Client 'worker' at 127.0.0.1 is throttled by the quota consumer_byte_rate.", seen.Problem);
    }

    [Fact]
    public async Task Records_deleted_before_consumption_are_explained_and_names_are_shell_quoted()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        var group = CliScenario.Unique("it's/$(true)");
        await live.Client.Admin.AlterGroupOffsetsAsync(
            group,
            new Dictionary<TopicPartition, long> { [new(scene.Orders, 0)] = 0 },
            Ct
        );
        await scene.DoAsync("topic trim orders --before @1 --yes");

        var seen = await ExplainOutput.UntilAsync(scene.Shell, $"group \"{group}\"", static seen =>
            seen.Codes is ["noMembers", "recordsGone"]
        );

        Assert.Contains(
            scene.Own("The committed offset of orders-0 is 0, but the log start offset is 1."),
            seen.Causes[1].ToString(),
            StringComparison.Ordinal
        );
        Assert.Equal(
            ["'its/$(true)'", "eu.orders"],
            ((string[])["its/$(true)", "eu.orders"]).Select(Phrases.ShellArgument)
        );
        Assert.All(["--yes", "it's", "it\u2019s", @"a\"], static name =>
            Assert.Equal("NAME", Phrases.ShellArgument(name))
        );
    }

    [Fact]
    public async Task A_missing_resource_is_reported()
    {
        var scene = await CliScenario.SetAsync(live);

        (await scene.RunAsync("explain group payments")).Fails(ExitCode.NotFound, "There is no group");
        (await scene.RunAsync("explain partition payments-0")).Fails(ExitCode.NotFound, "There is no topic");
        (await scene.RunAsync("explain partition orders-3")).Fails(ExitCode.NotFound, "The highest partition is 2");
        (await scene.RunAsync("explain partition unnumbered")).Fails(ExitCode.UsageError, "such as orders-0");
        (await scene.RunAsync("explain slow --for 1h")).Fails(ExitCode.UsageError, "from 100ms to 2m");
    }
}
