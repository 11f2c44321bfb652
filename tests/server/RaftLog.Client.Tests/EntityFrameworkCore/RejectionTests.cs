using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RaftLog.Client.EntityFrameworkCore;

namespace RaftLog.Client.Tests.EntityFrameworkCore;

/// <summary>Records that the cluster rejects.</summary>
public class RejectionTests
{
    private const string Check = "raftlog-outbox-Shop";

    private static readonly string TooLarge = new('x', 2000);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_rejected_record_holds_back_only_its_key_until_it_is_accepted_or_deleted(bool isDeleted)
    {
        await using var scene = await Scene.StartAsync();
        await LimitAsync(scene, bytes: 1000);
        var host = await scene.StartInstanceAsync();

        await Scene.SaveAsync(host, "orders", "a:1", $"a:{TooLarge}", "b:1", "a:3");
        await Scene.UntilHealthAsync(host, Check, HealthStatus.Degraded, "MESSAGE_TOO_LARGE");
        await Scene.SaveAsync(host, "orders", "a:4", "b:2");
        Assert.Equal(["a:1", "b:1", "b:2"], (await scene.ReadAsync("orders", rowsLeft: 3)).Order());

        await (
            isDeleted
                ? scene.ExecuteAsync("""DELETE FROM "RaftLogOutbox" WHERE "Error" IS NOT NULL""")
                : LimitAsync(scene, bytes: 100_000)
        );

        Assert.Equal(
            isDeleted ? ["a:3", "a:4"] : [$"a:{TooLarge}", "a:3", "a:4"],
            (await scene.ReadAsync("orders")).Skip(3)
        );
        await Scene.UntilHealthAsync(host, Check, HealthStatus.Healthy, "empty");
    }

    [Fact]
    public async Task Many_rejected_records_let_all_others_pass()
    {
        await using var scene = await Scene.StartAsync();
        await LimitAsync(scene, bytes: 1000);
        var host = await scene.StartInstanceAsync();
        var good = Enumerable.Range(0, 15).Select(static n => $"good{n}:v").ToList();

        await Scene.SaveAsync(
            host,
            "orders",
            good.SelectMany(static (each, n) => (string[])[$"bad{n}:{TooLarge[..1001]}", each])
        );

        Assert.Equal(good.Order(), (await scene.ReadAsync("orders", rowsLeft: good.Count)).Order());
    }

    [Fact]
    public async Task The_records_of_a_missing_topic_or_partition_wait_for_it()
    {
        await using var scene = await Scene.StartAsync();
        var host = await scene.StartInstanceAsync();
        string[] refunds = [.. Enumerable.Range(0, 1500).Select(static n => $"k:{n}")];
        await using var scope = host.Services.CreateAsyncScope();
        var shop = scope.ServiceProvider.GetRequiredService<Shop>();
        await shop.AddRecordAsync("orders", "far", "1", new() { Partition = 1 }, Ct);
        await shop.SaveChangesAsync(Ct);

        await Scene.SaveAsync(host, "refunds", refunds);
        await Scene.SaveAsync(host, "orders", "k:1");
        Assert.Equal(["k:1"], await scene.ReadAsync("orders", rowsLeft: refunds.Length + 1));
        await scene.Broker.CreateTopicAsync("refunds", cancellationToken: Ct);
        await scene.Client.Admin.CreatePartitionsAsync("orders", 2, Ct);

        Assert.Equal(refunds, await scene.ReadAsync("refunds"));
    }

    [Fact]
    public async Task An_unavailable_cluster_rejects_nothing()
    {
        await using var scene = await Scene.StartAsync();
        var host = await scene.StartInstanceAsync();
        await Scene.SaveAsync(host, "orders", "k:1");
        await scene.ReadAsync("orders");

        await scene.Broker.CrashAsync();
        await Scene.SaveAsync(host, "orders", "k:2", "k:3");
        await Scene.UntilHealthAsync(host, Check, HealthStatus.Healthy, "oldest unsent record");
        await scene.Broker.StartAgainAsync(Ct);

        Assert.Equal(["k:1", "k:2", "k:3"], await scene.ReadAsync("orders"));
    }

    private static Task LimitAsync(Scene scene, int bytes) =>
        scene.Client.Admin.AlterTopicConfigAsync(
            "orders",
            new Dictionary<string, string?> { ["max.message.bytes"] = $"{bytes}" },
            ct: Ct
        );
}
