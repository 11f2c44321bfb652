using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using RaftLog.Admin.Models;

namespace RaftLog.Cli.Explaining;

/// <summary>
/// Base class of the <c>raftlog explain</c> commands. Calls the admin API and prints the conclusion, causes and
/// measurements.
/// </summary>
internal abstract class ExplainVerb<TFigures> : Verb
{
    private static readonly TimeSpan SampleTimeMin = TimeSpan.FromMilliseconds(100),
        SampleTimeMax = TimeSpan.FromMinutes(2);

    private readonly Option<TimeSpan?> _sampleTime;

    /// <param name="name">The command name.</param>
    /// <param name="description">The help text.</param>
    /// <param name="watchHelp">The end of the help text for <c>--for</c>.</param>
    /// <param name="examples">Examples shown in the help.</param>
    protected ExplainVerb(string name, string description, string watchHelp, params string[] examples)
        : base(name, description, examples) =>
        Add(
            _sampleTime = Values.Of<TimeSpan?>("--for", "DURATION", $"The sampling time; {watchHelp}", static text =>
                ParseSampleTime(text)
            )
        );

    /// <summary>The <c>kind</c> that identifies the result in machine-readable output.</summary>
    protected abstract string Kind { get; }

    protected abstract JsonTypeInfo<Explanation<TFigures>> ResponseType { get; }

    internal override async Task RunAsync(Invocation run)
    {
        var (path, watch) = (PathOf(run), run.Get(_sampleTime));
        if (watch is { } time)
            path += string.Create(
                CultureInfo.InvariantCulture,
                $"{(path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}watchMs={(long)time.TotalMilliseconds}"
            );
        if (run.CliEnvironment.IsStderrTerminal)
            run.Terminal.WriteInfo("Sampling the brokers...");
        var explanation = await AdminApiCall.GetAsync(run, $"explain/{path}", ResponseType, watch.GetValueOrDefault());
        var causes = explanation
            .Causes.Select(cause =>
                cause with
                {
                    Advice = run.WithConnectionFlags(cause.Advice),
                    Command = cause.Command is { } command ? run.WithConnectionFlags(command) : null,
                }
            )
            .ToList();
        var figures = explanation.Figures.Select(RowOf).ToList();
        var item = new Row
        {
            { "answer", explanation.Answer },
            { "causes", Cell.Table(causes.Select(RowOf)) },
            { "figures", Cell.Table(figures) },
            { "watchedMs", TimeSpan.FromMilliseconds(explanation.WatchedMs) },
            { "missing", Cell.List(explanation.Missing.Select(static gap => gap.Reason)) },
        };
        var table = Table
            .Format(
                Shorten(explanation.Figures, run) is { } some ? [.. some.Select(RowOf)] : figures,
                run.Output.IsWide
            )
            .ToList();
        run.Output.ItemWithMessage(
            Kind,
            item,
            [explanation.Answer, .. causes.SelectMany(LinesOf), .. table.Count > 0 ? table.Prepend("") : []]
        );
        if (!run.Output.IsHumanReadable)
            return;
        if (NamesOnlyEndpoint(run) && causes.Exists(static cause => cause.Command is not null))
            run.Terminal.WriteInfo(
                $"These commands go to {run.Connection.Settings.BootstrapServers}. If that is not the cluster of --admin-url, add -b."
            );
        foreach (var gap in explanation.Missing)
            run.Terminal.WriteLines($"The result is incomplete. {gap.Reason}");
    }

    protected static Cell Milliseconds(double? milliseconds) =>
        milliseconds is { } known ? TimeSpan.FromMilliseconds(known) : (TimeSpan?)null;

    /// <summary>Formats an enum value in camel case, as the API does.</summary>
    protected static string CamelCase<TEnum>(TEnum value)
        where TEnum : struct, Enum => JsonNamingPolicy.CamelCase.ConvertName(value.ToString());

    /// <summary>Returns the request path relative to <c>explain/</c>.</summary>
    protected abstract string PathOf(Invocation run);

    protected abstract Row RowOf(TFigures figures);

    /// <summary>Selects the rows for table output. Null means all rows.</summary>
    protected virtual IEnumerable<TFigures>? Shorten(IReadOnlyList<TFigures> figures, Invocation run) => null;

    /// <summary>
    /// True if only --admin-url identifies the cluster. Suggested commands use the bootstrap servers, which may be
    /// another cluster.
    /// </summary>
    private static bool NamesOnlyEndpoint(Invocation run) =>
        run.Root.Connection is var options
        && run.Has(options.AdminUrl.Option)
        && !run.Has(options.BootstrapServers.Option)
        && !run.Has(options.Profile);

    private static TimeSpan ParseSampleTime(string text) =>
        Values.ParseDuration(text) is var time && time >= SampleTimeMin && time <= SampleTimeMax
            ? time
            : throw new FormatException("a duration from 100ms to 2m");

    private static Row RowOf(Cause cause) =>
        new()
        {
            { "severity", CamelCase(cause.Severity) },
            { "code", cause.Code },
            { "problem", cause.Message },
            { "evidence", Cell.List(cause.Evidence) },
            { "try", cause.Advice },
            { "command", cause.Command },
            { "broker", cause.Broker },
        };

    private static IEnumerable<string> LinesOf(Cause cause) =>
        [
            "",
            $"{CamelCase(cause.Severity)}: {cause.Message}",
            .. cause.Evidence.Select(static (sentence, i) => $"{(i == 0 ? "  why:" : "      ")} {sentence}"),
            $"  try: {cause.Advice}",
            .. cause.Command is { } command ? [$"       $ {command}"] : Array.Empty<string>(),
        ];
}
