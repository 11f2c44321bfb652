using RaftLog.Chaos.Operations;

namespace RaftLog.Chaos.Tests;

/// <summary>Tests the extraction of commands from a documentation page.</summary>
public class OperationsPageTests
{
    [Fact]
    public void Bash_blocks_are_extracted_as_commands_by_section()
    {
        const string Page = """
            # Title
            ## First
            ```bash
            # a comment, no title
            one
            ```
            Text.
            ```bash
            two
            ```
            ## Without commands
            ```text
            no command
            ```
            ## Second
            ```bash
            three
            ```
            """;

        var sections = OperationsPage.Read(Page.ReplaceLineEndings("\n"));

        Assert.Equal(["First", "Second"], sections.Select(static s => s.Section));
        Assert.Equal(["# a comment, no title\none\ntwo\n", "three\n"], sections.Select(static s => s.Commands));
    }
}
