using System.Text;
using RaftLog.Cli.Topics;

namespace RaftLog.Cli.Monitoring;

/// <summary><c>raftlog top</c></summary>
internal sealed class Top : Verb
{
    private readonly TopicSelection _selection = new(
        "The topics to watch, with their groups. Default: all topics.",
        isOptional: true
    );
    private readonly Option<TimeSpan?> _interval = Values.Duration(
        "--interval",
        "The time between updates. Default: 2s."
    );
    private readonly Option<int?> _count = Values.Number(
        "--count",
        "Stop after N updates. Default: 1, or no limit if stdout is a terminal.",
        1,
        int.MaxValue,
        "-n"
    );
    private readonly Option<int?> _rows = Values.Number(
        "--rows",
        "Show the N busiest topics and the N groups with the most lag. Default: 10.",
        1
    );

    public Top()
        : base(
            "top",
            "Watch broker traffic, the busiest topics and consumer lag.\nHealth and broker traffic need RaftLog's admin endpoint.",
            "raftlog top",
            "raftlog top orders --count 2"
        )
    {
        Add(_selection.Topics, NameKind.Topic);
        Add(_selection.Regex);
        Add(_interval);
        Add(_count);
        Add(_rows);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var updates = run.Get(_count) ?? (run.CliEnvironment.IsStdoutTerminal ? long.MaxValue : 1);
        var redraws =
            updates > 1
            && run.Output.IsHumanReadable
            && run.CliEnvironment.IsStdoutTerminal
            && run.CliEnvironment.Variable("TERM") != "dumb";
        var sampler = new TopSampler(run, _selection);
        var before = await sampler.TakeFirstAsync();
        run.Output.Begin("TopUpdateList");
        for (var update = 0L; update < updates; update++)
        {
            await Task.Delay(run.Get(_interval) ?? TimeSpan.FromSeconds(2), run.Token);
            var sample = await sampler.TakeNextAsync();
            var row = sample.CompareWith(before, run.Get(_rows) ?? 10);
            before = sample;
            run.Output.Add(row);
            if (run.Output.IsHumanReadable)
            {
                var separator =
                    redraws ? "\e[H\e[J"
                    : update > 0 ? "\n"
                    : "";
                run.Output.Raw.Write(
                    Encoding.UTF8.GetBytes($"{separator}{string.Join('\n', Table.Format(row, run.Output.IsWide))}\n")
                );
            }

            run.Output.Flush();
        }
    }
}
