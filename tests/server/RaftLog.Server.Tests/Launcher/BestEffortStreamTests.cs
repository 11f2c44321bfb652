using System.Text;
using RaftLog.Server.Launcher;

namespace RaftLog.Server.Tests.Launcher;

public sealed class BestEffortStreamTests
{
    [Fact]
    public void Unwritable_output_is_dropped_and_reported_once_writing_recovers()
    {
        using var disk = new FullDisk();
        using var output = new BestEffortStream(disk);
        var told = new List<string>();
        output.Restored = (failures, reason) => told.Add($"{failures}: {reason}");

        output.Write("one\n"u8);
        disk.IsFull = true;
        output.Write("two\n"u8);
        output.Write("three\n"u8);
        disk.IsFull = false;
        output.Write("four\n"u8);
        output.Write("five\n"u8);

        // The failed line may be partly written, so a newline precedes the next one.
        Assert.Equal("one\n\nfour\nfive\n", Encoding.UTF8.GetString(disk.ToArray()));
        Assert.Equal(["2: No space left on device"], told);
    }

    private sealed class FullDisk : MemoryStream
    {
        public bool IsFull { get; set; }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            if (IsFull)
                throw new IOException("No space left on device");
            base.Write(buffer);
        }
    }
}
