using System.Text;
using RaftLog.Cli.Records;

namespace RaftLog.Cli.Tests.Records;

/// <summary><c>raftlog produce --format csv</c></summary>
public class CsvInputTests(LiveCluster live)
{
    [Theory]
    [InlineData("id,note\n007,\"Müller, \"\"a\"\"\nb\"\n,=1\n")]
    [InlineData("id;note\r\n007;\"Müller, \"\"a\"\"\nb\"\r\n;\r\n;=1")]
    [InlineData("id,note\r007,\"Müller, \"\"a\"\"\nb\"\r,=1\r")]
    [InlineData("\r\nsep=:\r\nid: note::\r\n007:\"Müller, \"\"a\"\"\nb\"::\r\n\r\n:=1\r\n")]
    [InlineData("#TYPE Selected.System.String\r\nid;note\r\n007;\"Müller, \"\"a\"\"\nb\"\r\n;=1")]
    [InlineData("id\tnote\r\n007\t\"Müller, \"\"a\"\"\nb\"\r\n\t=1\r\n", "utf-16")]
    public async Task A_table_is_read_as_spreadsheets_save_it(string text, string encodingName = "utf-8")
    {
        var encoding = Encoding.GetEncoding(encodingName);

        var records = await ReadAsync([.. encoding.Preamble, .. encoding.GetBytes(text)]);

        Assert.Equal(
            [("007", """{"id":"007","note":"Müller, \"a\"\nb"}"""), (null, """{"id":"","note":"=1"}""")],
            records.Select(static each => (TextOf(each.Key), TextOf(each.Value)))
        );

        static string? TextOf(byte[]? bytes) => bytes is null ? null : Encoding.UTF8.GetString(bytes);
    }

    [Theory]
    [InlineData("id,note\n1,a\n2\n", "Row 3 of in.csv is not valid. It has 1 field")]
    [InlineData("id,note\n1,a,b\n", "Row 2 of in.csv is not valid. Its field 3 has no name")]
    [InlineData("id,note\n1,a\n2,\"b\n3,c\n", "Row 3 of in.csv is not valid. A quoted field does not end")]
    [InlineData("id;price,EUR\n1;1,50\n", "Cannot tell the separator of in.csv. Its header has as many of each: , ;")]
    [InlineData("id,note\n1,a\n\02,b\n", "Row 3 of in.csv is not valid. It starts with a NUL")]
    [InlineData("id,id\n1,2\n", "the column id twice")]
    [InlineData("Orders,\nid,note\n", "no column id")]
    [InlineData("id,note\n1,Müller\n", "not valid in UTF-8")]
    public async Task A_file_that_is_not_a_table_is_rejected_with_its_row(string text, string message)
    {
        var failure = await Assert.ThrowsAsync<CliException>(() => ReadAsync(Encoding.Latin1.GetBytes(text)));

        Assert.Contains(message, $"{failure.Message} {failure.Reason}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("id;price, EUR\r\n1;1,50\r\n", """{"id":"1","price, EUR":"1,50"}""")]
    [InlineData("id\tprice, net, EUR\n1\t1,50", """{"id":"1","price, net, EUR":"1,50"}""")]
    [InlineData("\"a;b;\n;\",id\n1;2,3", """{"a;b;\n;":"1;2","id":"3"}""")]
    [InlineData("id, price\n1,2", """{"id":"1","price":"2"}""")]
    public async Task Punctuation_in_a_heading_is_no_separator(string text, string value) =>
        Assert.Equal(
            value,
            Encoding.UTF8.GetString(Assert.Single(await ReadAsync(Encoding.UTF8.GetBytes(text))).Value!)
        );

    [Fact]
    public async Task A_row_that_starts_with_a_number_sign_is_no_comment() =>
        Assert.Equal(
            ["""{"#":"#1001","id":"a"}""", """{"#":"1002","id":"b"}"""],
            (await ReadAsync([.. "#,id\n#1001,a\n1002,b\n"u8])).Select(static each =>
                Encoding.UTF8.GetString(each.Value!)
            )
        );

    [Fact]
    public async Task An_empty_file_has_no_records() => Assert.Empty(await ReadAsync([]));

    [Fact]
    public async Task The_rows_arrive_with_their_keys()
    {
        var (shell, topic) = (live.Administrator(), $"csv-{Guid.NewGuid():N}");
        await shell.DoAsync($"topic create {topic} -p 1");

        await shell.DoAsync($"produce {topic} -f csv --key-column id -D :", "id:a,b\n7:1,5\n");

        var read = await shell.DoAsync($"consume {topic} --until end -f %k=%v");
        Assert.Equal("""7={"id":"7","a,b":"1,5"}""", read.Out.TrimEnd());
    }

    [Fact]
    public async Task A_file_with_an_invalid_row_writes_nothing()
    {
        var (shell, topic) = (live.Administrator(), $"csv-{Guid.NewGuid():N}");
        await shell.DoAsync($"topic create {topic} -p 1");
        shell.Write("in.csv", "id,note\n1,a\n2\n");

        (await shell.RunAsync($"produce {topic} -f csv --file in.csv")).Fails(
            ExitCode.Failed,
            "Row 3",
            "No record was written"
        );

        Assert.Empty((await shell.DoAsync($"consume {topic} --until end")).Out);
    }

    private static async Task<List<OutgoingRecord>> ReadAsync(byte[] bytes) =>
        await new CsvInput("in.csv", "id")
            .ReadAsync(new MemoryStream(bytes), separator: null, TestContext.Current.CancellationToken)
            .ToListAsync(TestContext.Current.CancellationToken);
}
