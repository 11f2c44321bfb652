using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Tests.Disks;

/// <summary>The parts of Windows file handling that can be tested on any OS.</summary>
public sealed class WindowsFilesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Fact]
    public void A_file_that_is_replaced_in_two_steps_leaves_nothing_behind()
    {
        var (source, target) = (Write("new"), Write("old"));
        WindowsFiles.ReplaceInTwoSteps(source, target);
        Assert.Equal("new", File.ReadAllText(target));
        Assert.Equal([target], Directory.GetFiles(_folder.Path));
    }

    [Fact]
    public void The_old_file_is_restored_when_renaming_the_new_file_fails()
    {
        var target = Write("old");
        Assert.Throws<FileNotFoundException>(() =>
            WindowsFiles.ReplaceInTwoSteps(Path.Combine(_folder.Path, "missing"), target)
        );
        Assert.Equal("old", File.ReadAllText(target));
        Assert.Equal([target], Directory.GetFiles(_folder.Path));
    }

    [Theory]
    [InlineData("state.journal.1.tmp", true)]
    [InlineData("state.journal.tmp.27.tmp", true)]
    [InlineData("state.journal.tmp", false)]
    [InlineData("state.journal.1", false)]
    [InlineData("state.journal..tmp", false)]
    [InlineData("1.tmp", false)]
    [InlineData(".tmp", false)]
    public void A_displaced_file_is_recognised_by_its_name(string name, bool isAside) =>
        Assert.Equal(isAside, WindowsFiles.IsAside(name));

    [Fact]
    public void Long_paths_are_marked_as_such()
    {
        var name = new string('n', 250);
        Assert.Equal(@"C:\data\x", WindowsCalls.OfAnyLength(@"C:\data\x"));
        Assert.Equal($@"C:\123456{name}", WindowsCalls.OfAnyLength($@"C:\123456{name}")); // 259 characters
        Assert.Equal($@"\\?\C:\1234567{name}", WindowsCalls.OfAnyLength($@"C:\1234567{name}"));
        Assert.Equal($@"\\?\UNC\server\share\{name}", WindowsCalls.OfAnyLength($@"\\server\share\{name}"));
        Assert.Equal($@"\\?\C:\1234567{name}", WindowsCalls.OfAnyLength($@"\\?\C:\1234567{name}"));
    }

    [Theory]
    [InlineData(8, "03000000" + "00000000" + "0000000000000000" + "04000000" + "61006200" + "0000")]
    [InlineData(4, "03000000" + "00000000" + "04000000" + "61006200" + "0000")]
    public void The_rename_structure_matches_the_pointer_size(int pointerBytes, string expected) =>
        Assert.Equal(expected, Convert.ToHexString(WindowsCalls.RenameInformation("ab", pointerBytes)));

    public void Dispose() => _folder.Dispose();

    private string Write(string name)
    {
        var path = Path.Combine(_folder.Path, name);
        File.WriteAllText(path, name);
        return path;
    }
}
