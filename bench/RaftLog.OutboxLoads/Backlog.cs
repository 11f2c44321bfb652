using System.Diagnostics;

namespace RaftLog.OutboxLoads;

/// <summary>Measures the relay's memory while it publishes a million rows.</summary>
internal static class Backlog
{
    private const int Rows = 1_000_000;

    internal static async Task<string> DrainAsync(IHost host, IOutbox outbox)
    {
        await using var scope = host.Services.CreateAsyncScope();
        var shop = scope.ServiceProvider.GetRequiredService<Shop>();
        await outbox.PlaceAsync(scope.ServiceProvider, Order.Of(0));
        shop.Database.SetCommandTimeout(TimeSpan.FromMinutes(5));
        await shop.Database.ExecuteSqlAsync(
            $"""
            INSERT INTO "RaftLogOutbox" ("Id", "Topic", "KeyHash", "Size", "Key", "Value", "Headers", "Partitioner", "CreatedAtMs", "Hold")
            SELECT gen_random_uuid(), "Topic", n, "Size", int4send(n), "Value", "Headers", "Partitioner", "CreatedAtMs", 0
            FROM "RaftLogOutbox", generate_series(2, {Rows}) AS n
            """
        );

        // Autovacuum would do this, and the statistics change the relay's query plans.
        await shop.Database.ExecuteSqlAsync($"ANALYZE");

        var (started, mebibytes) = (Stopwatch.GetTimestamp(), new List<long>());
        await host.StartAsync();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
        var oldest = shop.Database.SqlQuery<long>(
            $"""SELECT coalesce(min("Sequence"), {Rows}) AS "Value" FROM "RaftLogOutbox" """
        );
        while (mebibytes.Count < 10 && await timer.WaitForNextTickAsync())
        {
            if (await oldest.SingleAsync() >= (mebibytes.Count + 1) * (Rows / 10))
                mebibytes.Add(Environment.WorkingSet >> 20);
        }

        return $"{Rows / Stopwatch.GetElapsedTime(started).TotalSeconds, 6:F0} rows/s; MiB after each tenth: {string.Join(' ', mebibytes)}";
    }
}
