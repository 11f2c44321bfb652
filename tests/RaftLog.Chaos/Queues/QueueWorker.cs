using RaftLog.Client;

namespace RaftLog.Chaos.Queues;

/// <summary>A worker process that prints each record before it accepts it, and fails on poison records.</summary>
internal static class QueueWorker
{
    internal const string Mode = "queue-worker";

    internal static bool IsPoison(int number) => number % 100 == 50;

    /// <summary>Runs until it is killed, or until its parent closes its standard input.</summary>
    internal static async Task<int> RunAsync(string servers, string queue)
    {
        await using var client = new RaftLogClient(servers);
        var consumer = client.CreateShareConsumer<int, int>(
            new()
            {
                GroupId = queue,
                Topics = [queue],
                MaxConcurrency = 64,
            }
        );
        var working = consumer.RunAsync(
            static (delivery, _) =>
            {
                if (IsPoison(delivery.Record.Value))
                    throw new InvalidDataException("The record is poison.");
                Console.WriteLine(delivery.Record.Value);
                return ValueTask.CompletedTask;
            }
        );
        await await Task.WhenAny(working, Task.Run(Console.Read));
        return 0;
    }
}
