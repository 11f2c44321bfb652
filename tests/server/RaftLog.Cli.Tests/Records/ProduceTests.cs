using System.Text;
using RaftLog.Cli.Records;

namespace RaftLog.Cli.Tests.Records;

/// <summary><c>raftlog produce</c></summary>
public class ProduceTests(LiveCluster live)
{
    [Theory]
    [InlineData("--key \uFFFD", "%k{hex}")]
    [InlineData("--header a=\uFFFD", "--format json")]
    public async Task An_argument_that_was_not_UTF8_is_refused(string option, string remedy) =>
        (await live.WithoutBroker().RunAsync($"produce a {option}")).Fails(ExitCode.UsageError, remedy);

    [Theory]
    [InlineData("utf-8", false)]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16BE", true)]
    [InlineData("utf-32", true)]
    public async Task Lines_are_read_with_common_encodings_and_line_endings(string name, bool isMarked)
    {
        var (encoding, longLine) = (Encoding.GetEncoding(name), new string('x', 200_000));
        byte[] bytes = [.. isMarked ? encoding.Preamble : [], .. encoding.GetBytes($"é\r\n\r\n{longLine}\n last ")];

        var lines = await InputLines
            .ReadAsync(new MemoryStream(bytes), delimiter: null, TestContext.Current.CancellationToken)
            .ToListAsync(TestContext.Current.CancellationToken);

        Assert.Equal(
            [(1L, "é"), (3L, longLine), (4L, " last ")],
            lines.Select(static line => (line.Number, Encoding.UTF8.GetString(line.Line)))
        );
    }

    [Fact]
    public async Task Records_arrive_in_order_with_their_key_and_headers()
    {
        var scene = await EmptyAsync();
        string[] values = [.. Enumerable.Range(0, 5000).Select(static i => $"value {i}")];
        scene.Shell.Write("in.txt", string.Join('\n', values));

        var written = await scene.DoAsync("produce payments --file in.txt -k a -H x=1 -H x=2=3 -z zstd -o wide");

        Assert.Equal(
            [
                $"Wrote 5,000 records to topic {scene.Payments}.",
                "PARTITION RECORDS FIRST-OFFSET LAST-OFFSET",
                "0 5000 0 4999",
            ],
            written.Rows
        );
        Assert.Equal(
            values.Select(static value => $"a x=1,x=2=3 {value}"),
            (await scene.DoAsync("""consume payments --until end -f "%k %h %v\n" """)).Lines
        );
    }

    [Fact]
    public async Task A_timestamp_before_1970_is_kept()
    {
        var scene = await EmptyAsync();

        await scene.DoAsync("produce payments -f json", """{"value": "v", "timestamp": "1969-12-31T23:59:00Z"}""");

        Assert.Equal(
            "-60000",
            (await scene.DoAsync("consume payments --from 1969-01-01T00:00:00Z --until end -f %T")).Out.Trim()
        );
    }

    [Fact]
    public async Task No_byte_changes_on_the_way_through_json()
    {
        var scene = await EmptyAsync();
        byte[] bytes = [0xFF, 0xFE, 0, (byte)'\r', (byte)'\n', 0x1B];
        (await scene.Shell.RunAsync(["produce", scene.Payments, "-f", "raw"], bytes)).Expect(ExitCode.Success);
        var time = $"{CliScenario.Dawn:yyyy-MM-dd}T01:00+01:00";
        await scene.DoAsync(
            "produce payments -f json",
            $$"""{"key": "", "value": {"a": [1.0]}, "timestamp": "{{time}}", "headers": [{"key": "h", "valueBase64": "/w=="}]}"""
        );
        await scene.DoAsync("produce payments -f %k", "gone");
        await scene.CreateAsync(scene.Orders);

        var first = (await scene.DoAsync("consume payments --until end -o jsonl")).Out;
        await scene.DoAsync("produce orders -f json", first);

        Assert.Equal(
            first.Replace(scene.Payments, scene.Orders, StringComparison.Ordinal),
            (await scene.DoAsync("consume orders --until end -o jsonl")).Out
        );
        Assert.Contains(
            $$"""{{DisplayFormat.Time(CliScenario.Dawn)}}","key":"","value":"{\"a\": [1.0]}","headers":[{"key":"h","valueBase64":"/w=="}]""",
            first,
            StringComparison.Ordinal
        );
        Assert.Contains("""key":"gone","value":null""", first, StringComparison.Ordinal);
        Assert.Equal(bytes, (await scene.DoAsync("consume orders -n 1 -f %v")).Bytes);
    }

    [Theory]
    [InlineData("json", "{\"value\": 1", "Invalid JSON at byte")]
    [InlineData("json", "{\"valeu\": 1}", "Did you mean 'value'?")]
    [InlineData("json", "{\"key\": \"a\"}", "The value field is missing.")]
    [InlineData("json", "{\"value\": 1, \"value\": 2}", "value")]
    [InlineData("json", "{\"value\": \"\\ud800\"}", "not valid Unicode")]
    [InlineData("json", "{\"valueBase64\": \"!\"}", "not valid Base64")]
    [InlineData("json", "{\"value\": 1, \"timestamp\": \"2026-01-31T10:00\"}", "with a time zone")]
    [InlineData("json", "{\"value\": 1, \"headers\": [1]}", "The headers must look like")]
    [InlineData(@"%k\t%v\n", "no tab", @"is missing the '\t'")]
    [InlineData("%p,%v", "x,1", "The partition is not a number.")]
    public async Task A_malformed_input_line_is_reported(string format, string line, string reason) =>
        (
            await live.Administrator()
                .RunAsync(["produce", "anywhere", "-f", format, "--dry-run"], Encoding.UTF8.GetBytes($"\n{line}"))
        ).Fails(ExitCode.Failed, "Line 2 of the input", reason);

    [Theory]
    [InlineData("2026-12-31 10:00:00Z")]
    [InlineData("2026-12-31 11:00:00.000+01")]
    public void A_timestamp_may_have_the_space_of_RFC_3339_and_SQL(string text)
    {
        Assert.True(Topics.PositionSpec.TryParseTime(text, out var time));
        Assert.Equal(new DateTimeOffset(2026, 12, 31, 10, 0, 0, TimeSpan.Zero), time);
    }

    [Fact]
    public async Task Records_written_before_a_failure_are_reported()
    {
        var scene = await EmptyAsync();

        await scene.DoAsync("produce payments --dry-run", "never");
        var outcome = (await scene.RunAsync("produce payments -f %k:%v -o json", "a:1:2\n:3\nbad\nc:4")).Fails(
            ExitCode.Failed,
            "Line 3"
        );
        (await scene.RunAsync("produce payments -f raw", new string('x', 2 << 20))).Fails(
            ExitCode.Failed,
            "MESSAGE_TOO_LARGE"
        );
        (await scene.RunAsync("produce payments -p 1", "x")).Fails(ExitCode.NotFound, "has no partition 1");

        Assert.Equal(2, outcome.Item.GetProperty("records").GetInt32());
        Assert.Equal(["a=1:2", "=3"], (await scene.DoAsync(@"consume payments --until end -f %k=%v\n")).Lines);
    }

    [Fact]
    public async Task A_line_rejected_by_the_broker_is_reported_before_a_later_malformed_line()
    {
        var scene = new CliScenario(live);
        await scene.DoAsync("topic create payments -p 2 -c cleanup.policy=compact");
        const string Sound = """{"key": "k", "value": 1, "partition": 0}""",
            Keyless = """{"value": 1, "partition": 1}""";

        var outcome = await scene.RunAsync(
            "produce payments -f json -o json",
            string.Join('\n', Keyless, "no record", Sound)
        );

        outcome.Fails(ExitCode.Failed, "INVALID_RECORD", "Line 1 was not acknowledged.");
        Assert.Equal(
            (1, "1"),
            (
                outcome.Item.GetProperty("lastLine").GetInt32(),
                outcome.Item.GetProperty("unconfirmedLines")[0].GetString()
            )
        );
    }

    [Theory]
    [InlineData("+++", "All lines up to line 3 were written.")]
    [InlineData("-", "Line 1 was not acknowledged. No later lines were sent.")]
    [InlineData("+-+", "Line 2 was not acknowledged. All other lines up to line 3 were written.")]
    [InlineData("-+- -+", "Lines 1, 3-5 were not acknowledged. All other lines up to line 6 were written.")]
    public void Text_output_lists_the_lines_to_retry(string responses, string sentence)
    {
        var ledger = new LineAckTracker();

        foreach (var (index, response) in responses.Index().Where(static line => line.Item != ' '))
            ledger.Record(index + 1, isAcknowledged: response == '+');

        Assert.Equal(sentence, ledger.Summary);
    }

    [Fact]
    public async Task A_dry_run_finds_a_partition_that_the_topic_lacks()
    {
        var scene = await EmptyAsync();

        (await scene.RunAsync("produce payments -f %p:%v --dry-run", "0:a\n5:b")).Fails(
            ExitCode.NotFound,
            "has no partition 5"
        );
        await scene.DoAsync("produce orders -f %p:%v --dry-run", "0:a\n5:b");
    }

    private async Task<CliScenario> EmptyAsync()
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Payments);
        return scene;
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_timeout_shows_the_error_that_was_being_retried()
    {
        await using var full = await LiveCluster.StartAsync(1);
        var scene = new CliScenario(full);
        await scene.DoAsync("topic create payments");
        await full.Cluster[1].Faults.FillDiskAsync();

        (await scene.RunAsync("produce payments --timeout 5s", "x")).Fails(ExitCode.TimedOut, "KAFKA_STORAGE_ERROR");
    }
}
