using System.Data.Common;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Has a null message, which must not keep a record from being given up.</summary>
internal sealed class DriverException : DbException
{
    public override string Message => null!;
}
