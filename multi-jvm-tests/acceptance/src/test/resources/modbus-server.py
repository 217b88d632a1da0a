"""A Modbus TCP server whose holding registers all contain the number given as the argument."""
import sys

from pymodbus.datastore import ModbusSequentialDataBlock, ModbusServerContext, ModbusSlaveContext
from pymodbus.server import StartTcpServer

registers = ModbusSequentialDataBlock(0, [int(sys.argv[1])] * 10)
StartTcpServer(context=ModbusServerContext(ModbusSlaveContext(hr=registers)), address=("0.0.0.0", 502))
