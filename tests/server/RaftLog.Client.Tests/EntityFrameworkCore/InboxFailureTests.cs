using System.Text;
using Microsoft.EntityFrameworkCore;
using RaftLog.Client.Hosting;
using RaftLog.Primitives;
using static RaftLog.Client.Tests.EntityFrameworkCore.InboxTests;

namespace RaftLog.Client.Tests.EntityFrameworkCore;

/// <summary>An inbox whose database loses transactions, or fails for reasons other than the record.</summary>
public class InboxFailureTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_effects_that_a_failover_has_lost_are_repeated_in_order(bool restarts)
    {
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "kept");
        var host = await StartAsync(scene);
        await scene.EffectsUntilAsync("kept");
        await scene.ExecuteAsync("""CREATE TABLE "Replica" AS SELECT * FROM "RaftLogInbox" """);
        await SendAsync(scene, "lost");
        await scene.EffectsUntilAsync("lost");
        if (restarts)
            await host.StopAsync(Ct);

        await FailOverAsync(scene);
        await SendAsync(scene, "last");
        if (restarts)
            await StartAsync(scene);

        Assert.Equal(["kept", "lost", "last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task An_operators_seek_is_not_undone()
    {
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "first");
        var host = await StartAsync(scene);
        await scene.EffectsUntilAsync("first");
        await host.StopAsync(Ct);
        await SendAsync(scene, "skipped");
        await SendAsync(scene, "last");

        await scene.Client.Admin.AlterGroupOffsetsAsync(
            "billing",
            new Dictionary<TopicPartition, long> { [Orders] = 2 },
            Ct
        );
        await StartAsync(scene);

        Assert.Equal(["first", "last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task An_emptied_database_repeats_nothing()
    {
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "first");
        await StartAsync(scene);
        await scene.EffectsUntilAsync("first");

        await scene.ExecuteAsync("""DELETE FROM "RaftLogInbox" """);
        await SendAsync(scene, "last");

        Assert.Equal(["first", "last"], await scene.EffectsUntilAsync("last"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_conflict_or_an_error_that_the_strategy_retries_uses_up_no_attempt(bool isConflict)
    {
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "last");
        var failures = 0;

        await StartAsync(
            scene,
            _ =>
                ++failures > 3
                    ? Task.CompletedTask
                    : throw (isConflict ? new DbUpdateConcurrencyException() : new Scene.BusyException()),
            static o => (o.AttemptsMax, o.RetryRules) = (1, [RetryRule.Skip<Exception>()])
        );

        Assert.Equal(["last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task A_conflict_that_never_ends_counts_against_its_record()
    {
        await using var scene = await Scene.StartAsync();
        await SendAsync(scene, "stale");
        await SendAsync(scene, "last");

        await StartAsync(
            scene,
            static shop =>
                shop.Effects.Local.Single().Text == "stale"
                    ? throw new DbUpdateConcurrencyException()
                    : Task.CompletedTask,
            static o => (o.AttemptsMax, o.RetryRules) = (1, [RetryRule.Skip<Exception>()])
        );

        Assert.Equal(["last"], await scene.EffectsUntilAsync("last"));
    }

    [Fact]
    public async Task A_record_that_another_group_has_redriven_has_no_second_effect()
    {
        await using var scene = await Scene.StartAsync();
        var now = DateTimeOffset.UtcNow;
        await SendAsync(scene, "tea", new() { Timestamp = now });
        var origin = Encoding.UTF8.GetBytes($"0@0@{now.ToUnixTimeMilliseconds()}");
        await SendAsync(scene, "tea", new() { Headers = [new("raftlog-origin", origin)] });
        await SendAsync(scene, "last");

        await StartAsync(scene);

        Assert.Equal(["tea", "last"], await scene.EffectsUntilAsync("last"));
    }

    /// <summary>Puts the replica's rows in place of the inbox's, and removes the effect that it lacks.</summary>
    private static Task FailOverAsync(Scene scene) =>
        scene.ExecuteAsync(
            """
            BEGIN;
            DELETE FROM "RaftLogInbox";
            INSERT INTO "RaftLogInbox" SELECT * FROM "Replica";
            DELETE FROM "Effects" WHERE "Text" = 'lost';
            COMMIT
            """
        );
}
