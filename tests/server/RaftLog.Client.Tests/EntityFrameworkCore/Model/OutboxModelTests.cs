using System.Globalization;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace RaftLog.Client.Tests.EntityFrameworkCore.Model;

/// <summary>
/// Runs seeded applications whose saves and transactions fail, and compares the published records with the committed
/// units of work.
/// </summary>
public sealed class OutboxModelTests
{
    private const int UnsavedRecordsEvent = 404;

    /// <summary>A test that runs for minutes counts as hung.</summary>
    private const int SeedsPerTest = 1000;

    public static TheoryData<int, int> FreshSeeds { get; } =
    [
        .. from seeds in Enumerable
            .Range((int)(RandomRuns.Seed % (int.MaxValue / 2)), RandomRuns.Scale(100))
            .Chunk(SeedsPerTest)
        select (seeds[0], seeds.Length),
    ];

    [Fact]
    public Task The_published_records_are_the_committed_units_for_the_fixed_seeds() => RunAsync(1, count: 300);

    [Theory]
    [Slow(SlowBecause.Exhaustive)]
    [MemberData(nameof(FreshSeeds))]
    public Task The_published_records_are_the_committed_units_for_fresh_seeds(int firstSeed, int count) =>
        RunAsync(firstSeed, count);

    private static async Task RunAsync(int firstSeed, int count)
    {
        await using var scene = await Scene.StartAsync();
        var (faults, runs, problems) = (new Faults(), new List<Application>(), new List<string>());
        var hosts = new[] { await StartWriterAsync(isPooled: true), await StartWriterAsync(isPooled: false) };
        foreach (var seed in Enumerable.Range(firstSeed, count))
        {
            var reports = CountReports();
            await using (var scope = hosts[seed % 2].CreateAsyncScope())
            {
                var shop = scope.ServiceProvider.GetRequiredService<Shop>();
                runs.Add(new(shop, faults, seed, (long)runs.Count * Application.IdsPerRun));
                if (await Record.ExceptionAsync(runs[^1].RunAsync) is { } failure)
                    Fail(runs.Count - 1, failure.ToString());
            }

            if (CountReports() > reports ? !runs[^1].MayHaveRecords : runs[^1].HasForgottenRecord)
                Fail(runs.Count - 1, "A record must be reported if, and only if, it is unsaved.");
        }

        await scene.StartInstanceAsync();
        var published = ByRun((await scene.ReadAsync("orders")).Select(static each => each["k:".Length..]));
        await using var reader = scene.OpenShop();
        var entries = await reader.Accounts.Select(static each => each.Entries).ToListAsync();
        var committed = ByRun(
            entries.SelectMany(static each => each.Split(',', StringSplitOptions.RemoveEmptyEntries))
        );
        Assert.NotEmpty(committed);
        foreach (var run in Enumerable.Range(0, count).Where(run => !committed[run].SequenceEqual(published[run])))
            Fail(
                run,
                $"Committed [{string.Join(", ", committed[run])}], published [{string.Join(", ", published[run])}]."
            );
        var shortest = problems.OrderBy(static each => each.Length).Take(10);
        Assert.True(problems.Count == 0, $"{problems.Count} problems.\n\n{string.Join("\n\n", shortest)}");

        async Task<IServiceProvider> StartWriterAsync(bool isPooled) =>
            (
                await scene.StartInstanceAsync(
                    static o => o.RunsRelay = false,
                    database: o => o.AddInterceptors(faults),
                    isPooled: isPooled
                )
            ).Services;

        int CountReports() => scene.Logs.Lines.Count(static line => line.Event == UnsavedRecordsEvent);

        void Fail(int run, string problem) =>
            problems.Add($"Seed {firstSeed + run}: {problem}\n{string.Join("; ", runs[run].Steps)}");
    }

    private static ILookup<long, long> ByRun(IEnumerable<string> units) =>
        units
            .Select(static each => long.Parse(each, CultureInfo.InvariantCulture))
            .Order()
            .ToLookup(static unit => unit / Application.IdsPerRun, static unit => unit % Application.IdsPerRun);
}
