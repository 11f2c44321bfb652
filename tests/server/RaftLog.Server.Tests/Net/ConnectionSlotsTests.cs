using Microsoft.AspNetCore.Connections;
using RaftLog.Net;

namespace RaftLog.Server.Tests.Net;

public sealed class ConnectionSlotsTests
{
    [Fact]
    public async Task New_connections_rotate_through_the_reserved_slots_and_move_up_when_a_regular_one_is_free()
    {
        List<string> closed = [];
        var slots = new ConnectionSlots(8, connection => closed.Add(connection.ConnectionId));
        var connections = Enumerable.Range(0, 12).Select(i => new DefaultConnectionContext($"{i}")).ToList();
        var end = slots.ReleaseAfter(_ => Task.CompletedTask);

        connections[..10].ForEach(slots.Take);
        await end(connections[6]);
        Assert.Equal(8, slots.Count);
        await end(connections[0]);
        connections[10..].ForEach(slots.Take);

        Assert.Equal(["6", "7", "9"], closed);
    }
}
