using System.Diagnostics;
using RaftLog.Client;

namespace RaftLog.Chaos.Queues;

/// <summary>A worker process that prints each record before it accepts it, and fails on poison records.</summary>
internal static class QueueWorker
{
    internal const string Mode = "queue-worker";

    /// <summary>The record that ends every worker's process.</summary>
    internal const int Crash = -1;

    private static readonly TimeSpan WorkTime = TimeSpan.FromMilliseconds(20);

    internal static bool IsPoison(int number) => number % 100 == 50;

    internal static void CrashOn(int number)
    {
        if (number != Crash)
            return;
        using var self = Process.GetCurrentProcess();
        self.Kill();
    }

    /// <summary>Runs until it is killed, or until its parent closes its standard input.</summary>
    internal static async Task<int> RunAsync(string servers, string queue)
    {
        await using var client = new RaftLogClient(servers);
        await using var consumer = client.CreateShareConsumer<int, int>(
            new()
            {
                GroupId = queue,
                Topics = [queue],
                MaxConcurrency = 64,
            }
        );
        var working = consumer.RunAsync(
            static async (delivery, ct) =>
            {
                CrashOn(delivery.Record.Value);
                if (IsPoison(delivery.Record.Value))
                    throw new InvalidDataException("The record is poison.");
                await Polling.HoldAsync(WorkTime, ct);
                Console.WriteLine(delivery.Record.Value);
            }
        );
        await await Task.WhenAny(working, Task.Run(Console.Read));
        return 0;
    }
}
