namespace RaftLog.Cli.Tests.Explaining;

/// <summary>A program that runs in the background of a test until disposed.</summary>
internal sealed class BackgroundProgram : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly Task _running;

    private BackgroundProgram(Func<CancellationToken, Task> run) => _running = Task.Run(() => run(_end.Token));

    /// <summary>Sends a record to each partition of a topic on every tick, ignoring the results.</summary>
    internal static BackgroundProgram Producer(
        CliScenario scene,
        string topic,
        int partitions,
        string clientId = "shop",
        int bytes = 10
    ) =>
        new(async end =>
        {
            await using var client = scene.Live.NewClient(clientId);
            await using var producer = client.CreateProducer<string, byte[]>(
                new() { Linger = TimeSpan.Zero, DisposeTimeout = TimeSpan.FromMilliseconds(1) }
            );
            using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
            while (await ticks.WaitForNextTickAsync(end))
            {
                for (var partition = 0; partition < partitions; partition++)
                    await producer.EnqueueAsync(
                        topic,
                        "",
                        new byte[bytes],
                        new RecordOptions { Partition = partition },
                        end
                    );
            }
        });

    /// <summary>Runs a command again and again.</summary>
    internal static BackgroundProgram Command(Shell shell, string line, string input) =>
        new(async end =>
        {
            while (!end.IsCancellationRequested)
                await shell.RunAsync(line, input);
        });

    /// <summary>Repeats an operation that always fails.</summary>
    internal static BackgroundProgram Retrying(Func<CancellationToken, Task> operation) =>
        new(async end =>
        {
            using var backOff = new PeriodicTimer(TimeSpan.FromMilliseconds(30));
            while (await backOff.WaitForNextTickAsync(end))
                await Assert.ThrowsAnyAsync<Exception>(() => operation(end));
        });

    /// <summary>A member of <c>billing</c> that reads a topic, and commits often.</summary>
    internal static BackgroundProgram Member(
        CliScenario scene,
        string topic,
        string clientId,
        Func<Consumer<string, byte[]>, CancellationToken, Task> read,
        AckMode acks = default
    ) =>
        new(async end =>
        {
            await using var client = scene.Live.NewClient(clientId);
            await using var consumer = client.CreateConsumer(
                new ConsumerOptions<string, byte[]>
                {
                    GroupId = scene.Billing,
                    Topics = [topic],
                    AckMode = acks,
                    CommitInterval = TimeSpan.FromMilliseconds(50),
                    FetchWaitMax = TimeSpan.FromMilliseconds(50),
                }
            );
            await read(consumer, end);
        });

    /// <summary>Tails a topic without a group. All such readers share one client id.</summary>
    internal static BackgroundProgram Follower(CliScenario scene, string topic) =>
        new(async end =>
        {
            await using var client = scene.Live.NewClient("follower");
            await using var reader = client.CreateReader<string, byte[]>(topic);
            await reader.ReadAsync(Position.End, ct: end).CountAsync(end);
        });

    /// <summary>Consumes at full speed, or one record per tick.</summary>
    internal static Func<Consumer<string, byte[]>, CancellationToken, Task> Reads(TimeSpan? each = null) =>
        async (consumer, end) =>
        {
            using var ticks = new PeriodicTimer(each ?? Timeout.InfiniteTimeSpan);
            await foreach (var _ in consumer.ReadAsync(end))
            {
                if (each is not null)
                    await ticks.WaitForNextTickAsync(end);
            }
        };

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        try
        {
            await _running;
        }
        catch (Exception e) when (e is OperationCanceledException or RaftLogException)
        {
            // The injected fault may have failed some records.
        }

        _end.Dispose();
    }
}
