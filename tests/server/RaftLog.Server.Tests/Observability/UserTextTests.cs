using System.Text.Json;
using RaftLog.Admin.Text;

namespace RaftLog.Server.Tests.Observability;

public sealed class UserTextTests
{
    [Theory]
    [InlineData("Zoë 中\tb", "Zoë 中\tb")]
    [InlineData("a\r\n\u001b[2J\u0007", @"a\r\n\u001b[2J\u0007")]
    [InlineData("a\u202eb\u009b", @"a\u202eb\u009b")]
    public void Controls_and_direction_changes_are_escaped(string text, string escaped) =>
        Assert.Equal(escaped, UserText.Escape(text));

    [Fact]
    public void A_document_keeps_its_layout_and_its_values()
    {
        var escaped = UserText.EscapeDocument("[\n\"ü\u202e\"\n]");

        Assert.Equal("[\n\"ü\\u202e\"\n]", escaped);
        Assert.Equal("ü\u202e", JsonElement.Parse(escaped)[0].GetString());
    }

    [Theory]
    [InlineData("orders.eu-1", "orders.eu-1")]
    [InlineData("", "''")]
    [InlineData("it's $(x)", @"'it'\''s $(x)'")]
    [InlineData("a\u001b[201~\u0015>marker #", "NAME")]
    [InlineData("a\nb", "NAME")]
    public void Shell_quoting_prevents_command_execution(string text, string word) =>
        Assert.Equal(word, UserText.ShellWord(text, "NAME"));
}
