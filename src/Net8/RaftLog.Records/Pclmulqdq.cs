using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using X86 = System.Runtime.Intrinsics.X86;

namespace RaftLog.Records;

/// <summary>
/// Hides the runtime's class, which lacks <see cref="V512"/> in .NET 8. CRC-32C then uses the 128-bit instruction.
/// </summary>
internal static class Pclmulqdq
{
    internal static bool IsSupported => X86.Pclmulqdq.IsSupported;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static Vector128<ulong> CarrylessMultiply(
        Vector128<ulong> left,
        Vector128<ulong> right,
        [ConstantExpected] byte control
    ) => X86.Pclmulqdq.CarrylessMultiply(left, right, control);

    internal static class V512
    {
        internal static bool IsSupported => false;

        internal static Vector512<ulong> CarrylessMultiply(
            Vector512<ulong> left,
            Vector512<ulong> right,
            byte control
        ) => throw new PlatformNotSupportedException();
    }
}
