using RaftLog.Cli.Tests.Explaining;
using RaftLog.Protocol;

namespace RaftLog.Cli.Tests.Mirrors;

/// <summary>Sources that cannot be followed. Each problem stops only the affected partitions.</summary>
public class MirrorProblemTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_advice_to_delete_a_topic_saves_its_records_first()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1);
        await pair.AtTarget.DoAsync("topic create orders");

        (await pair.AtTarget.RunAsync("mirror start kafka")).Fails(ExitCode.Conflict, "raftlog topic copy");
    }

    [Fact]
    public async Task The_check_lists_missing_acls_clashing_names_and_users_and_changes_nothing()
    {
        await using var pair = await MirrorPair.StartAsync();
        foreach (var topic in (string[])["orders", "secret", "taken"])
            await pair.CreateAsync(topic, records: 1);
        await pair.Source.Client.Admin.CreateAclsAsync([DenyRead("secret")], Ct);
        await pair.AtTarget.DoAsync("topic create taken");

        var check = (await pair.AtTarget.RunAsync("mirror start kafka --dry-run -o json")).Fails(ExitCode.Conflict);

        Assert.Superset(
            new HashSet<string> { "nameClash", "unauthorized", "users" },
            MirrorPair.CodesOf(check.Item).ToHashSet()
        );
        (await pair.AtTarget.RunAsync("mirror start kafka")).Fails(ExitCode.Conflict, "was not started");
        (await pair.AtTarget.RunAsync("mirror start kafka --topics ordres")).Fails(
            ExitCode.Conflict,
            "'ordres' matches no topic"
        );
        (await pair.AtTarget.RunAsync("mirror start kafka --topics __consumer_offsets")).Fails(
            ExitCode.Conflict,
            "never mirrored"
        );
        (await pair.AtTarget.RunAsync("mirror start kafak")).Fails(ExitCode.NotFound, "kafka");
        (await pair.AtTarget.RunAsync("topic describe orders")).Fails(ExitCode.NotFound);
        await pair.AtTarget.DoAsync("mirror start kafka --dry-run --exclude secret,taken");
    }

    [Fact]
    public async Task The_check_warns_of_a_copy_with_fewer_replicas()
    {
        await using var pair = await MirrorPair.StartAsync(sourceBrokers: 3);
        await pair.CreateAsync("orders", records: 1, configs: "-r 2");

        var check = await pair.AtTarget.DoAsync("mirror start kafka --dry-run -o json");

        Assert.Contains("fewerReplicas", MirrorPair.CodesOf(check.Item));
    }

    [Fact]
    public async Task A_mirror_that_is_started_again_warns_of_its_promoted_topics()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1);
        await pair.MirrorAsync();
        await pair.AtTarget.DoAsync("mirror stop kafka");
        await pair.AtTarget.DoAsync("mirror promote kafka --force --yes");

        var excluded = await pair.AtTarget.DoAsync("mirror start kafka --dry-run --exclude orders -o json");
        var started = await pair.AtTarget.DoAsync("mirror start kafka -o json");

        Assert.DoesNotContain("nameClash", MirrorPair.CodesOf(excluded.Item));
        Assert.Contains("nameClash", MirrorPair.CodesOf(started.Item));
        Assert.Equal(["orders"], await pair.AwaitProblemAsync("nameClash"));
    }

    [Fact]
    public async Task The_length_of_all_patterns_and_the_list_of_unmatched_patterns_are_limited()
    {
        await using var pair = await MirrorPair.StartAsync();
        var patterns = Enumerable.Range(0, 300).Select(static i => $"t{i}").ToList();

        var check = await pair.AtTarget.RunAsync(
            $"mirror start kafka --dry-run -o json --topics {string.Join(',', patterns)}"
        );
        var tooLong = await pair.AtTarget.RunAsync(
            $"mirror start kafka --dry-run --topics {string.Join(',', patterns.Select(static each => each.PadRight(1000, 'x')))}"
        );

        Assert.InRange(MirrorPair.CodesOf(check.Fails(ExitCode.Conflict).Item).Length, 100, 110);
        tooLong.Fails(ExitCode.UsageError, "at most 262144");
    }

    [Fact]
    public async Task A_revoked_acl_blocks_one_topic_until_it_is_granted_again()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1);
        await pair.CreateAsync("payments", records: 1);
        await pair.MirrorAsync();

        await pair.Source.Client.Admin.CreateAclsAsync([DenyRead("orders")], Ct);

        Assert.Equal(["orders-0"], await pair.AwaitProblemAsync("unauthorized"));
        await ExplainOutput.ByAsync(pair.AtTarget, "partition orders-0", "mirrorBlocked");
        Assert.Contains(
            "errors of a mirror: unauthorized",
            (await pair.AtTarget.DoAsync("cluster health")).Out,
            StringComparison.Ordinal
        );
        using var http = pair.Target.CreateAdminApiClient();
        var metrics = await http.GetStringAsync(new Uri("/metrics", UriKind.Relative), Ct);
        Assert.Contains(
            "raftlog_mirror_errors{source=\"kafka\",code=\"unauthorized\"} 1\n",
            metrics,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "raftlog_mirror_lag{source=\"kafka\",topic=\"payments\"} 0\n",
            metrics,
            StringComparison.Ordinal
        );
        Assert.DoesNotContain(
            "raftlog_mirror_lag{source=\"kafka\",topic=\"orders\"}",
            metrics,
            StringComparison.Ordinal
        );
        await pair.WriteAsync("orders", records: 1);
        await pair.WriteAsync("payments", records: 1);
        await pair.AssertCopiedAsync("payments");

        await pair.Source.Client.Admin.DeleteAclsAsync([AclFilter.Of(DenyRead("orders"))], Ct);
        await pair.AssertCopiedAsync("orders");
    }

    [Theory]
    [InlineData(AclOperation.All)]
    [InlineData(AclOperation.DescribeConfigs)]
    [Slow(SlowBecause.RealTime)]
    public async Task A_topic_or_partition_that_an_acl_hides_holds_back_the_offsets(AclOperation denied)
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("input", records: 5);
        await pair.CreateAsync("output", records: 1);
        await pair.CommitAtSourceAsync("processor", "input", 1);
        await pair.MirrorAsync();
        await pair.AwaitGroupOffsetAsync("processor", "input", 1);
        var denial = DenyRead("output") with { Operation = denied };
        await pair.Source.Client.Admin.CreateAclsAsync([denial], Ct);
        await pair.AwaitProblemAsync("unauthorized");

        await pair.AtSource.DoAsync("topic partitions output --total 2 --yes");
        await pair.AtSource.DoAsync("produce output -p 1", "result\n");
        await pair.CommitAtSourceAsync("processor", "input", 5);

        await Waiting.UntilAsync(async () =>
        {
            await pair.Target.Cluster.Time.AdvanceAsync(TimeSpan.FromSeconds(10));
            var status = await pair.AtTarget.RunAsync("mirror status -o json");
            return await CopiedOffsetAsync() != 1
                || (status.Items is [var mirror] && MirrorPair.CodesOf(mirror).Contains("offsetsHeld"));
        });
        Assert.Equal(1, await CopiedOffsetAsync());
        var promotion = await pair.AtTarget.RunAsync("mirror promote kafka --dry-run -o json");
        Assert.DoesNotContain("deleted", MirrorPair.CodesOf(promotion.Item));
        await pair.Source.Client.Admin.DeleteAclsAsync([AclFilter.Of(denial)], Ct);
        await pair.AwaitGroupOffsetAsync("processor", "input", 5);

        async Task<long> CopiedOffsetAsync() =>
            (await pair.Target.Client.Admin.ListGroupOffsetsAsync("processor", Ct))[new("input", 0)];
    }

    [Fact]
    public async Task A_topic_that_an_acl_hides_is_reported_before_and_at_the_promotion()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1);
        await pair.CreateAsync("salaries", records: 1);
        await pair.AtSource.DoAsync(
            $"acl add --user {MirrorPair.Principal} --deny --operation describe --topic sal --prefixed --yes"
        );

        await pair.AtTarget.DoAsync("mirror start kafka");

        Assert.Equal(["sal*"], await pair.AwaitProblemAsync("topicsHidden"));
        Assert.DoesNotContain("topicsHidden", await CodesAsync("mirror start kafka --dry-run --exclude sal*"));
        Assert.Equal(["topicsHidden"], await CodesAsync("mirror promote kafka --yes"));

        async Task<string[]> CodesAsync(string command) =>
            MirrorPair.CodesOf((await pair.AtTarget.DoAsync($"{command} -o json")).Item);
    }

    [Fact]
    public async Task A_user_without_describe_on_the_cluster_is_warned_that_groups_may_be_missing()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1);
        await pair.CommitAtSourceAsync("billing", "orders", 1);
        Assert.DoesNotContain("groupsHidden", await CodesAsync("mirror start kafka --dry-run"));
        await pair.Source.Client.Admin.DeleteAclsAsync(
            [AclFilter.Of(new(MirrorPair.Principal, AclOperation.Describe, AclResource.Cluster, AclRule.ClusterName))],
            Ct
        );

        Assert.Contains("groupsHidden", await CodesAsync("mirror start kafka --dry-run"));
        Assert.DoesNotContain("groupsHidden", await CodesAsync("mirror start kafka --dry-run --groups billing"));
        await pair.MirrorAsync("--groups billing,audit*");
        Assert.Equal(["audit*"], await pair.AwaitProblemAsync("groupsHidden"));
        Assert.Equal(["groupsHidden"], await CodesAsync("mirror promote kafka --yes"));

        async Task<string[]> CodesAsync(string command) =>
            MirrorPair.CodesOf((await pair.AtTarget.DoAsync($"{command} -o json")).Item);
    }

    [Fact]
    public async Task A_wrong_password_is_named()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.Source.Client.Admin.SetUserPasswordAsync(LiveCluster.MirrorUser, "another password", ct: Ct);

        var check = (await pair.AtTarget.RunAsync("mirror start kafka --dry-run")).Fails(
            ExitCode.Conflict,
            "SASL_AUTHENTICATION_FAILED",
            "mirrorSources"
        );

        Assert.DoesNotContain(LiveCluster.Password, check.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task An_unreachable_source_has_an_unknown_lag_and_is_followed_again()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1);
        await pair.MirrorAsync();

        await pair.Source.Cluster[1].CrashAsync();

        await pair.AwaitProblemAsync("unreachable");
        Assert.Contains(
            "lag unknown",
            (await pair.AtTarget.RunAsync("mirror status")).Expect(ExitCode.Failed).Out,
            StringComparison.Ordinal
        );
        await pair.Source.Cluster[1].StartAgainAsync(Ct);
        await pair.WriteAsync("orders", records: 1);
        await pair.AssertCopiedAsync("orders");
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_throttled_copy_keeps_its_offsets_when_the_source_deletes_the_topic()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 2);
        await pair.CommitAtSourceAsync("billing", "orders", 1);
        await pair.MirrorAsync("--rate 1KiB");
        await pair.AwaitGroupOffsetAsync("billing", "orders", 1);

        // For a new topic, the leader reads the source's metadata just after the controller. So the controller notices
        // the deletion first, while the leader waits for the rate limit.
        await pair.CreateAsync("payments", records: 0);
        await pair.AtSource.DoAsync("produce payments", new string('.', 500_000));
        await pair.AwaitOffsetsAsync("payments");
        await pair.Source.Client.Admin.DeleteTopicAsync("orders", Ct);
        await pair.CommitAtSourceAsync("billing", "payments", 1);

        await pair.AwaitGroupOffsetAsync("billing", "payments", 1);
        Assert.Equal([1, 1], (await pair.Target.Client.Admin.ListGroupOffsetsAsync("billing", Ct)).Values);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_recreated_topic_keeps_its_copy_until_that_is_deleted()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 2);
        await pair.MirrorAsync();
        var copied = await MirrorPair.ReadAsync(pair.Target, "orders");

        await pair.RecreateAtSourceAsync("orders", records: 5);

        Assert.Equal(["orders-0"], await pair.AwaitProblemAsync("recreated"));
        Assert.Contains(
            "recreated",
            MirrorPair.CodesOf((await pair.AtTarget.DoAsync("mirror start kafka --dry-run -o json")).Item)
        );
        await ExplainOutput.ByAsync(pair.AtTarget, "partition orders-0", "mirrorFailed");
        Assert.Equal(copied, await MirrorPair.ReadAsync(pair.Target, "orders"));
        await pair.AtTarget.DoAsync("topic delete orders --yes");
        await pair.AssertCopiedAsync("orders");
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_topic_that_is_recreated_at_once_fails_and_keeps_its_copy()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 2);
        await pair.MirrorAsync();
        var copied = await MirrorPair.ReadAsync(pair.Target, "orders");

        await pair.AtSource.DoAsync("topic delete orders --yes");
        await pair.CreateAsync("orders", records: 5);

        await pair.AtTarget.UntilAsync("mirror status -o json", static status =>
            status.Items is [var mirror] && MirrorPair.CodesOf(mirror) is ["recreated" or "diverged"]
        );
        Assert.Equal(copied, await MirrorPair.ReadAsync(pair.Target, "orders"));
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_recreated_topic_is_still_reported_when_the_source_is_lost()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 2);
        await pair.MirrorAsync();
        await pair.RecreateAtSourceAsync("orders", records: 5);
        await pair.AwaitProblemAsync("recreated");
        await pair.Source.Cluster[1].CrashAsync();
        await pair.AwaitProblemAsync("unreachable");

        var forced = await pair.AtTarget.DoAsync("mirror promote kafka --force --yes -o json");

        Assert.Contains("recreated", MirrorPair.CodesOf(forced.Item));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    [Slow(SlowBecause.RealTime)]
    public async Task A_source_that_has_lost_copied_records_fails_the_partition_permanently(int laterRecords)
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("payments", records: 1);
        await pair.CreateAsync("orders", records: 0, configs: "-c raftlog.durability=quorum-memory");
        await pair.MirrorAsync();

        // The background fsync would otherwise save the records.
        pair.Source.Cluster[1].Faults.DiskDelay = TimeSpan.FromHours(1);
        await pair.WriteAsync("orders", records: 10);
        await pair.AssertCopiedAsync("orders");
        var copied = await MirrorPair.ReadAsync(pair.Target, "orders");
        await pair.Target.Cluster[1].StopAsync();

        await pair.Source.Cluster[1].CrashAsync();
        pair.Source.Cluster[1].Faults.DiskDelay = TimeSpan.Zero;
        await pair.Source.Cluster[1].StartAgainAsync(Ct);
        Assert.Empty(await MirrorPair.ReadAsync(pair.Source, "orders"));
        await pair.WriteAsync("orders", laterRecords);
        await pair.WriteAsync("payments", records: 1);
        await pair.Target.Cluster[1].StartAgainAsync(Ct);

        Assert.Equal(["orders-0"], await pair.AwaitProblemAsync("diverged"));
        await pair.WriteAsync("orders", records: 20);
        await pair.AssertCopiedAsync("payments");
        (await pair.AtTarget.RunAsync("mirror promote kafka --yes")).Fails(
            ExitCode.Conflict,
            "truncated, restored or recreated"
        );
        var forced = (await pair.AtTarget.DoAsync("mirror promote kafka --topics orders --force --yes -o json")).Item;
        Assert.Equal("", forced.GetProperty("partitions")[0].GetProperty("knownMissing").ToString());
        Assert.Equal(copied, await MirrorPair.ReadAsync(pair.Target, "orders"));
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task Held_offsets_stop_waiting_for_a_topic_that_is_copied_again()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("payments", records: 5);
        await pair.CommitAtSourceAsync("billing", "payments", 1);
        await pair.MirrorAsync();
        await pair.AwaitGroupOffsetAsync("billing", "payments", 1);
        await pair.Source.Client.Admin.CreateAclsAsync([DenyRead("orders")], Ct);
        await pair.CreateAsync("orders", records: 1);
        await Waiting.UntilAsync(async () =>
        {
            await pair.Target.Cluster.Time.AdvanceAsync(TimeSpan.FromSeconds(10));
            var status = await pair.AtTarget.RunAsync("mirror status -o json");
            return status.Items is [var mirror] && MirrorPair.CodesOf(mirror).Contains("offsetsHeld");
        });

        await pair.AtSource.DoAsync("topic delete payments --yes");
        await pair.CreateAsync("payments", records: 2);
        await pair.AtTarget.DoAsync("topic delete payments --yes");
        await pair.AssertCopiedAsync("payments");

        await pair.Source.Client.Admin.DeleteAclsAsync([AclFilter.Of(DenyRead("orders"))], Ct);
        await pair.CommitAtSourceAsync("billing", "payments", 2);
        await pair.AwaitGroupOffsetAsync("billing", "payments", 2);
    }

    [Fact]
    public async Task A_restart_does_not_reset_the_time_since_the_copy_was_complete()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1);
        await pair.MirrorAsync();
        var partition = pair
            .Target.Cluster[1]
            .Server!.Node.Host.Partitions.Single(static each => each.Name.Topic == "orders");
        await Waiting.UntilAsync(() => partition.Mirror.State.WasComplete);
        await pair.Source.Cluster[1].StopAsync();

        await pair.Target.Cluster[1].StopAsync();
        await pair.Target.Cluster.Time.AdvanceAsync(TimeSpan.FromHours(1));
        await pair.Target.Cluster[1].StartAgainAsync(Ct);

        var status = await pair.AtTarget.UntilAsync("mirror status -o json", static status =>
            status.Items is [var mirror] && mirror.GetProperty("behindMs").ToString() != ""
        );
        Assert.InRange(
            status.Items[0].GetProperty("behindMs").GetDouble(),
            TimeSpan.FromHours(1).TotalMilliseconds,
            TimeSpan.FromHours(2).TotalMilliseconds
        );
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_compacted_topic_that_paused_beyond_its_tombstones_fails_although_their_retention_was_raised()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync(
            "prices",
            records: 2,
            configs: "-c cleanup.policy=compact -c segment.ms=60000 -c min.cleanable.dirty.ratio=0.01"
        );
        await pair.MirrorAsync();
        await pair.AtTarget.DoAsync("mirror stop kafka");
        await pair.AtTarget.UntilAsync("mirror status", static status =>
            status.Out.Contains("stopped", StringComparison.Ordinal)
        );
        await pair.Target.Cluster[1].StopAsync();
        await pair.WriteAsync("prices", records: 2);
        await pair.WriteAsync("prices", records: 1);
        await MirrorPair.CompactAsync(pair.Source, "prices", until: 2);
        await pair.Target.Cluster.Time.AdvanceAsync(TimeSpan.FromDays(2));
        await pair.Target.Cluster[1].StartAgainAsync(Ct);

        await pair.AtSource.DoAsync("topic config set prices delete.retention.ms=30d");
        await pair.AtTarget.DoAsync("mirror start kafka");

        Assert.Equal(["prices-0"], await pair.AwaitProblemAsync("diverged"));
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_partition_without_a_leader_here_is_named()
    {
        await using var pair = await MirrorPair.StartAsync(targetBrokers: 3);
        await pair.CreateAsync("orders", records: 3, partitions: 3);
        await pair.MirrorAsync("--replication-factor 1");
        var partitions = (await pair.Target.Client.Admin.DescribeTopicAsync("orders", Ct)).Partitions;

        await pair.Target.Cluster[3].StopAsync();

        var offline = partitions.Index().Single(static each => each.Item.Leader == 3).Index;
        Assert.Equal([$"orders-{offline}"], await pair.AwaitProblemAsync("noLeader"));
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task An_offline_partition_of_the_offsets_topic_at_the_source_prevents_the_promotion()
    {
        await using var pair = await MirrorPair.StartAsync(sourceBrokers: 3);
        await pair.CreateAsync("orders", records: 3, configs: "-r 3");
        await pair.CommitAtSourceAsync("billing", "orders", 2);
        await pair.AtSource.DoAsync("partition reassign __consumer_offsets-0 --to 3 --yes");
        await pair.AtSource.DoAsync("group delete billing --yes");
        await pair.MirrorAsync();

        await pair.Source.Cluster[3].StopAsync();

        await pair.AtTarget.UntilAsync("mirror promote kafka --dry-run", static outcome =>
            outcome.ExitCode == ExitCode.Conflict
            && outcome.Out.Contains("__consumer_offsets-0", StringComparison.Ordinal)
        );
    }

    /// <summary>A mirror that has not yet seen the deletion may report <c>diverged</c> instead.</summary>
    private static AclRule DenyRead(string topic) =>
        new(MirrorPair.Principal, AclOperation.Read, AclResource.Topic, topic) { Permission = AclPermission.Deny };
}
