using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace RaftLog.Storage.Disks;

/// <summary>A Windows rename with POSIX semantics, which .NET does not expose.</summary>
internal static partial class WindowsCalls
{
    private const uint DeleteAccess = 0x10000;
    private const uint ShareAll = 7;
    private const uint OpenExisting = 3;

    private const int RenameInfoEx = 22;
    private const int ReplaceIfExists = 1;
    private const int PosixSemantics = 2;

    private const string AnyLength = @"\\?\";

    /// <summary>
    /// Longer paths need the <see cref="AnyLength"/> prefix, which .NET adds only in its own file APIs.
    /// </summary>
    private const int PlainPathMax = 259;

    /// <summary>Atomically replaces a file, even while either file is open.</summary>
    /// <param name="source">The new file.</param>
    /// <param name="target">The file to replace.</param>
    /// <param name="error">The Win32 error code on failure.</param>
    /// <returns>
    /// False if the rename failed or is unsupported. Windows 10 with NTFS supports it; Wine 8 and FAT do not.
    /// </returns>
    public static bool TryReplace(string source, string target, out int error)
    {
        using var file = CreateFile(
            OfAnyLength(Path.GetFullPath(source)),
            DeleteAccess,
            ShareAll,
            0,
            OpenExisting,
            0,
            0
        );
        error = Marshal.GetLastPInvokeError();
        if (file.IsInvalid)
            return false;
        var information = RenameInformation(OfAnyLength(Path.GetFullPath(target)), IntPtr.Size);
        var isDone = SetFileInformation(file, RenameInfoEx, information, information.Length) != 0;
        error = Marshal.GetLastPInvokeError();
        return isDone;
    }

    /// <summary>Adds the long-path prefix to a full path if necessary.</summary>
    internal static string OfAnyLength(string path)
    {
        if (path.Length <= PlainPathMax || path.StartsWith(AnyLength, StringComparison.Ordinal))
            return path;
        return path.StartsWith(@"\\", StringComparison.Ordinal)
            ? $@"{AnyLength}UNC\{path.AsSpan(2)}"
            : AnyLength + path;
    }

    /// <summary>
    /// Builds a FILE_RENAME_INFO: flags, a null handle, the name's length in bytes, and the null-terminated name. The
    /// handle is pointer-sized and pointer-aligned.
    /// </summary>
    internal static byte[] RenameInformation(string target, int pointerBytes)
    {
        var lengthPosition = 2 * pointerBytes;
        var namePosition = lengthPosition + sizeof(int);
        var name = Encoding.Unicode.GetBytes(target);
        var information = new byte[namePosition + name.Length + sizeof(char)];
        BinaryPrimitives.WriteInt32LittleEndian(information, ReplaceIfExists | PosixSemantics);
        BinaryPrimitives.WriteInt32LittleEndian(information.AsSpan(lengthPosition), name.Length);
        name.CopyTo(information, namePosition);
        return information;
    }

    [LibraryImport(
        "kernel32",
        EntryPoint = "CreateFileW",
        StringMarshalling = StringMarshalling.Utf16,
        SetLastError = true
    )]
    private static partial SafeFileHandle CreateFile(
        string path,
        uint access,
        uint share,
        nint security,
        uint disposition,
        uint flags,
        nint template
    );

    [LibraryImport("kernel32", EntryPoint = "SetFileInformationByHandle", SetLastError = true)]
    private static partial int SetFileInformation(SafeFileHandle file, int kind, byte[] information, int length);
}
