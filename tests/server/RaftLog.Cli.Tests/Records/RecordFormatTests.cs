using System.Text;
using RaftLog.Cli.Records;

namespace RaftLog.Cli.Tests.Records;

/// <summary>Binary templates, delimiters, and input that is nearly right.</summary>
public class RecordFormatTests(LiveCluster live)
{
    [Theory]
    [InlineData("-f %k{hex}:%v{base64}", "00FF:aGk=\n", @"%k{base64},%K,%v{hex},%V\x21", "AP8=,2,6869,2!")]
    [InlineData("-D ;;", "a\r\n;b;;;;c", "[%v]", "[a\r\n;b][c]")]
    [InlineData(@"-D \0", "a\0b\0", "%K%v%%", "-1a%-1b%")]
    [InlineData("-f json", "{\"value\":1}\n \t\n{\"value\":2}", "%v", "12")]
    [InlineData("-f %k:%v", "a:1\n  \nb:2", "%v", "12")]
    [InlineData("-f lines", "a\n \n", "[%v]", "[a][ ]")]
    [InlineData("-f json --repartition", "{\"value\":1,\"partition\":7}", "%p", "0")]
    public async Task Records_are_parsed_and_printed(string options, string input, string template, string output)
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Orders);

        await scene.DoAsync($"produce orders {options}", input);

        Assert.Equal(output, (await scene.DoAsync($"consume orders --until end -f {template}")).Out);
    }

    [Theory]
    [InlineData("json", "{\"value\":1,\"timestamp\":1767225600}", "1767225600000")]
    [InlineData("json", "{\"value\":{\"name\":\"Zoë\"}}", "Save the input as UTF-8")]
    [InlineData("%v{hex}", "abc", "not valid hex")]
    public async Task A_line_that_would_be_misread_is_rejected(string format, string line, string reason) =>
        (
            await live.Administrator().RunAsync(["produce", "unused", "-f", format], Encoding.Latin1.GetBytes(line))
        ).Fails(ExitCode.Failed, "Line 1", reason);

    [Fact]
    public async Task Delimited_binary_input_is_not_converted_from_UTF_16() =>
        (
            await live.Administrator()
                .RunAsync(["produce", "unused", "-D", ";", "--dry-run"], [0xFF, 0xFE, .. "a;b;"u8])
        ).Fails(ExitCode.Failed, "text or binary data");

    [Fact]
    public async Task A_delimiter_may_span_two_reads()
    {
        var first = new string('a', (64 << 10) - 1);
        using var input = new MemoryStream(Encoding.ASCII.GetBytes($"{first}<>b"));
        var ct = TestContext.Current.CancellationToken;

        var lines = await InputLines.ReadAsync(input, [.. "<>"u8], ct).ToListAsync(ct);

        Assert.Equal([first, "b"], lines.Select(static line => Encoding.ASCII.GetString(line.Line)));
    }

    [Fact]
    public async Task Empty_input_does_not_need_the_topic() =>
        Assert.StartsWith(
            "Wrote 0 records",
            (await new CliScenario(live).DoAsync("produce payments")).Out,
            StringComparison.Ordinal
        );

    [Fact]
    public async Task Wide_output_distinguishes_a_tombstone_from_an_empty_value()
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Orders);
        await scene.DoAsync("produce orders -f json", "{\"value\":null}\n{\"value\":\"\"}");

        Assert.Equal(
            ["(tombstone)", ""],
            (await scene.DoAsync("consume orders -n 2 -o wide")).Lines.Select(static line => line.Split('\t')[^1])
        );
    }
}
