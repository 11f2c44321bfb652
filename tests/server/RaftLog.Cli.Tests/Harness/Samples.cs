using System.Text.Json;

namespace RaftLog.Cli.Tests;

/// <summary>Fixtures that some examples and tests need in addition to a <see cref="CliScenario"/>.</summary>
internal static class Samples
{
    internal static readonly string[] FreePorts = ["--port", "0", "--admin-port", "0"];

    internal static async Task<IAsyncDisposable?> PaymentsAsync(CliScenario scene)
    {
        await scene.CreateAsync(scene.Payments, partitions: 3);
        return null;
    }

    /// <summary>
    /// Creates a stopped static member of <c>billing</c>. Static members do not leave, so its session stays active.
    /// </summary>
    internal static async Task<IAsyncDisposable?> WorkerAsync(CliScenario scene)
    {
        var options = new ConsumerOptions<byte[], byte[]>
        {
            GroupId = scene.Billing,
            Topics = [scene.Orders],
            InstanceId = "worker-1",
            AckMode = AckMode.Manual,
        };
        var consumer = scene.Live.Client.CreateConsumer(options);
        await consumer
            .ReadAsync(TestContext.Current.CancellationToken)
            .FirstAsync(TestContext.Current.CancellationToken);
        await consumer.DisposeAsync();
        return null;
    }

    internal static async Task<IAsyncDisposable?> StagingAsync(CliScenario scene)
    {
        await scene.Shell.DoAsync("profile add staging -b staging.example:9092");
        return null;
    }

    internal static Task<IAsyncDisposable?> BrokerYamlAsync(CliScenario scene)
    {
        scene.Shell.Write(
            "broker.yaml",
            "node: { dataDir: ':memory:' }\nlisteners: [{ port: 0 }]\nadmin: { port: 0 }\nlogging: { level: none }\n"
        );
        return Task.FromResult<IAsyncDisposable?>(null);
    }

    /// <summary>
    /// The data of a broker that has stopped, in <c>.raftlog/node-1</c>: <c>orders</c> has the records <c>one</c>,
    /// <c>two</c> and <c>three</c>, in a batch each.
    /// </summary>
    internal static async Task<IAsyncDisposable?> DataAsync(CliScenario scene)
    {
        var (dev, client) = await StartDevAsync(scene.Live, scene.Shell);
        foreach (var value in new[] { "one", "two", "three" })
            await client.DoAsync($"produce {scene.Orders} -k key", value);
        (await dev.InterruptAsync()).Expect(ExitCode.Success);
        return null;
    }

    /// <summary>
    /// Starts <c>raftlog dev</c>. Returns the running command and a second shell that targets its cluster.
    /// </summary>
    internal static async Task<(RunningCommand Dev, Shell Client)> StartDevAsync(
        LiveCluster live,
        Shell shell,
        params string[] words
    )
    {
        var dev = shell.Start(["dev", "-o", "jsonl", .. FreePorts, .. words], Stream.Null);
        var ready = JsonElement.Parse((await dev.WaitForTextAsync("}\n")).Split('\n')[0]);
        var client = live.WithoutBroker();
        client.Variables["RAFTLOG_BOOTSTRAP_SERVERS"] = ready.GetProperty("bootstrapServers").GetString()!;
        client.Variables["RAFTLOG_ADMIN_URL"] = ready.GetProperty("consoleUrl").GetString()!;
        return (dev, client);
    }
}
